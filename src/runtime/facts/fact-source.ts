/**
 * The interface through which a decision gets facts, with its error and some helpers.
 *
 * A fact is something that a policy reads besides the request: a namespace, a param, looked-up objects, or a user's
 * right. The engine does no I/O. It returns the `Needs` that it lacks, `runtime/admission/decide.ts` asks a
 * `FactSource` for them, and the engine runs again. Each such repetition is a round. A source answers from a snapshot
 * (`snapshot.ts`) or from the cluster's API (`live.ts`).
 */
import type { AdmissionRequest } from '#engine/kubernetes';
import type { Fact, Facts, ImageAnswer, ImageFact, ImageNeed, Needs } from '#engine/policy';

/** Where the facts of one cluster come from. */
export interface FactSource {
  /**
   * Returns, without I/O, facts that a request in this namespace will probably need. That saves a round, and must never
   * change an outcome.
   */
  atHand?(namespace: string | undefined): Facts;
  /** Answers all needs. Rejects with `FactError` when it cannot. */
  answer(needs: Needs, request?: AdmissionRequest): Promise<Facts>;
  /** The source of images for a review that is given no other. */
  readonly images?: ImageSource | undefined;
}

/** Where facts about images come from. */
export interface ImageSource {
  /** Returns the fact if it is known without a request to a registry. */
  known(need: ImageNeed): ImageFact | undefined;
  /** One answer for each need, in order. A registry that fails is an answer too. Absent when `known` has all facts. */
  fetch?(needs: readonly ImageNeed[]): Promise<readonly ImageAnswer[]>;
}

/**
 * - `not-covered`: the source cannot know this fact.
 * - `stale`: the source of this fact is old, and may not be used.
 * - `too-large`: the fact exceeds a size limit. Users of the cluster can cause that, so what depends on it is denied.
 * - `untrusted`: the certificate of the source is not trusted. That is no outage, so what depends on it is denied.
 * - `unavailable`: the source did not answer, or its answer cannot be read.
 */
export type FactErrorCode = 'not-covered' | 'stale' | 'too-large' | 'untrusted' | 'unavailable';

/** A fact that a decision needs cannot be had. */
export class FactError extends Error {
  override readonly name = 'FactError';
  readonly code: FactErrorCode;
  constructor(code: FactErrorCode, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
  }
}

/** Turns a `FactError` into an `unknown` fact. Any other error is a bug, and is thrown again. */
export function unknownFact(error: unknown): Fact<never> {
  if (!(error instanceof FactError)) throw error;
  return {
    kind: 'unknown',
    message: error.message,
    ...(error.code === 'too-large' && { isExcessive: true }),
    ...(error.code === 'untrusted' && { isUntrusted: true }),
  };
}

/** Names the needs in a few words. URL paths are left out: an expression may build them from secret data. */
export function describeNeeds(needs: Needs): string {
  const words = [
    ...needs.namespaces.map((name) => `namespace \`${name}\``),
    ...needs.params.map(({ kind, name, namespace }) => {
      const what = name === undefined ? `the ${kind} objects of a selector` : `${kind} \`${name}\``;
      return namespace === undefined ? what : `${what} in namespace \`${namespace}\``;
    }),
    ...(needs.objects ?? []).map(({ resource }) => `a look-up of ${resource}`),
    ...needs.access.map(
      ({ verb, resource }) => `access to ${verb} ${resource ? `\`${resource.resource}\`` : 'a URL path'}`,
    ),
  ];
  const shown = words.slice(0, 3).join(', ');
  return words.length > 3 ? `${shown} and ${words.length - 3} more` : shown;
}

/** Splits needs into sets of one need each, since a source answers all needs of a call or none. Images are left out. */
export function separateNeeds({ kind, namespaces, params, access, objects = [] }: Needs): readonly Needs[] {
  const none: Needs = { kind, namespaces: [], params: [], access: [] };
  return [
    ...namespaces.map((name) => ({ ...none, namespaces: [name] })),
    ...params.map((need) => ({ ...none, params: [need] })),
    ...access.map((need) => ({ ...none, access: [need] })),
    ...objects.map((need) => ({ ...none, objects: [need] })),
  ];
}

/** Joins two sets of facts. Facts of the second one win. */
export function mergeFacts(first: Facts, second: Facts): Facts {
  return {
    ...first,
    namespaces: new Map([...first.namespaces, ...second.namespaces]),
    params: new Map([...first.params, ...second.params]),
    access: new Map([...first.access, ...second.access]),
    ...((first.objects || second.objects) && {
      objects: new Map([...(first.objects ?? []), ...(second.objects ?? [])]),
    }),
  };
}
