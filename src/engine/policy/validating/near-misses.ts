/**
 * For the message of a failure that stands. An exception allows three host paths, and an upgrade adds a fourth: the
 * message should name only the fourth, and that exception. No verdict depends on this.
 */
import type { JsonObject, Work } from '#engine/values';
import type { CompiledException } from '../compiled/format.ts';
import { allowedLists } from '../matching/allowed-lists.ts';
import { withoutExceptedParts } from './excepted-parts.ts';
import { namesContainer } from './exception-values.ts';
import { type PodValue, withoutValues } from './pod-values.ts';

/** Each trial copies the object. Node agents have up to about 30 values of one list; later ones stay in the message. */
const MAX_TRIALS = 64;

export interface NearMisses {
  /** The object without each value that an exception would cover if it were the only one. */
  readonly object: JsonObject | null;
  /** The exceptions that lack one of the other values. */
  readonly close: readonly CompiledException[];
}

/** `holds` says whether the match conditions of an exception are true for an object. */
export function nearMisses(
  object: JsonObject | null,
  exceptions: readonly CompiledException[],
  holds: (exception: CompiledException, object: JsonObject | null) => boolean,
  work: Work,
): NearMisses {
  const bare = withoutValues(object, () => true);
  const candidates = exceptions.filter((exception) => holds(exception, bare));

  const isAbout = (exception: CompiledException, { list, containers }: PodValue): boolean =>
    allowedLists(exception).includes(list) &&
    (list === 'hostPaths' || containers.some((container) => namesContainer(exception, container, work)));

  const coversAlone = (exception: CompiledException, { item, containers }: PodValue): boolean => {
    const isOther = (other: PodValue): boolean => other.item !== item || other.containers[0] !== containers[0];
    const alone = withoutValues(object, (other) => !other.isMount && isOther(other));
    return holds(exception, alone) && withoutExceptedParts(alone, [exception], work).used.length > 0;
  };

  let trials = 0;
  const close = new Set<CompiledException>();
  const reduced = withoutValues(object, (value) => {
    if (value.isMount || trials >= MAX_TRIALS) return false;

    const concerned = candidates.filter((exception) => isAbout(exception, value));
    trials += concerned.length;
    if (concerned.some((exception) => coversAlone(exception, value))) return true;

    for (const exception of concerned) close.add(exception);
    return false;
  });

  return { object: reduced, close: [...close] };
}

export function nearMissNote(exceptions: readonly CompiledException[]): string {
  return `(beyond what exception ${exceptions.map(({ name }) => `'${name}'`).join(' or ')} allows)`;
}
