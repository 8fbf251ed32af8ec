/** What `npm run dev` needs of a platform. */
import type { BundleStore } from '#runtime/bundle';

export const LOOPBACK = '127.0.0.1';

export interface LocalOptions {
  /** The folder of the built clone. */
  readonly root: string;
  /** 0 for any free one. */
  readonly port: number;
  /** Settings of the function. */
  readonly variables: Readonly<Record<string, string>>;
  /** Answers requests for `/`, where a deployed function has only a 404. */
  readonly answerRoot?: (request: Pick<Request, 'method' | 'url'>) => {
    readonly status: number;
    readonly text: string;
  };
}

export interface LocalFunction {
  /** For people: `the Worker`. */
  readonly name: string;
  readonly url: string;
  /** The function's bucket. It begins empty, and ends with the function. */
  readonly store: BundleStore;
  stop(): Promise<void>;
}
