/** The engine, in a worker of its own: the page stays quick while it thinks. */
import type { PartView, Played, SavedTest } from './answer.ts';
import { LoadFailure, withModules } from './late.ts';
import { createPlayer } from './play.ts';
import type { FleetSituation } from './situation.ts';

export type Question =
  | { readonly kind: 'play'; readonly situation: FleetSituation }
  | { readonly kind: 'parts'; readonly id: number }
  | { readonly kind: 'test' };

export interface EngineReply {
  readonly play: Played;
  readonly parts: readonly PartView[];
  readonly test: SavedTest;
}

const player = createPlayer();

addEventListener('message', async ({ data, ports }: MessageEvent<Question>) => {
  const [port] = ports;
  try {
    port?.postMessage({ value: await withModules(async () => answer(data)) });
  } catch (error) {
    port?.postMessage({ error: error instanceof LoadFailure ? error.message : String(error) });
  }
});

function answer(question: Question): Promise<Played | SavedTest> | readonly PartView[] {
  switch (question.kind) {
    case 'play':
      return player.play(question.situation);
    case 'parts':
      return player.parts(question.id);
    case 'test':
      return player.test();
  }
}
