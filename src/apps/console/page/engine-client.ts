/** The engine as the page sees it: questions to a worker. */
import type { PartView, Played, SavedTest } from '../answer.ts';
import type { EngineReply, Question } from '../engine.ts';
import { LoadFailure } from '../late.ts';
import type { FleetSituation } from '../situation.ts';

export interface EngineClient {
  /** Answers the newest situation; those that are outdated before their turn comes get no answer. */
  play(situation: FleetSituation): void;
  parts(id: number): Promise<readonly PartView[]>;
  test(): Promise<SavedTest>;
}

/** `onAnswer` also gets the milliseconds that the answer took. */
export function startEngine(onAnswer: (played: Played, milliseconds: number) => void): EngineClient {
  const worker = new Worker(new URL('engine.js', import.meta.url), { type: 'module' });
  const failure = new Promise<never>((_, reject) => worker.addEventListener('error', () => reject(new LoadFailure())));
  const ask = <K extends keyof EngineReply>(
    question: Extract<Question, { readonly kind: K }>,
  ): Promise<EngineReply[K]> =>
    new Promise((resolve, reject) => {
      const { port1, port2 } = new MessageChannel();
      port1.onmessage = ({ data }) => ('error' in data ? reject(new Error(data.error)) : resolve(data.value));
      worker.postMessage(question, [port2]);
      failure.catch(reject);
    });
  let isBusy = false;
  let next: FleetSituation | undefined;
  const run = async (): Promise<void> => {
    if (isBusy) return;
    isBusy = true;
    while (next) {
      const situation = next;
      next = undefined;
      const started = performance.now();
      const played = await ask({ kind: 'play', situation }).catch(
        ({ message }: Error): Played => ({ problems: [], answer: { kind: 'failed', message } }),
      );
      onAnswer(played, performance.now() - started);
    }
    isBusy = false;
  };
  return {
    play(situation) {
      next = situation;
      void run();
    },
    parts: (id) => ask({ kind: 'parts', id }),
    test: () => ask({ kind: 'test' }),
  };
}
