/**
 * Sets how exactly the two webhooks know the exceptions.
 *
 * The *closed* webhook gets what an outage must refuse, so it leaves out requests with an exception. The *open* one
 * sends those, and the function decides them exactly. So widening only admits more during an outage, and never more
 * than the workloads that an exception names. ../entry-filter.ts tries each of `PRECISIONS` until the filter fits, and
 * then leaves exceptions out (left-out.ts).
 */
import { type CompiledException, type CompiledPolicy, isPattern, namesValues } from '#engine/policy';
import { groupsOf } from '#engine/values';
import type { ConstantEvaluator } from '../constants.ts';
import type { FilterTest } from '../tests.ts';
import { buildExceptionLookup, type ExceptionRow, type LookUp } from './lookup.ts';
import { type Marks, marksFor } from './marks.ts';

/**
 * How much of an exception is kept. `containers` keeps all of it. `workloads` drops its containers, images, values and
 * match conditions. `namespaces` also drops its objects.
 */
type Level = 'containers' | 'workloads' | 'namespaces';

export interface ExceptionPrecision {
  /** It applies only to the exceptions that have `objects`. Any other would cover its whole namespaces. */
  readonly closed: Exclude<Level, 'namespaces'>;
  /**
   * A wider level here only costs calls. It must not be narrower than `closed`, or neither webhook would send the
   * requests between the two.
   */
  readonly open: Level;
}

/** The precisions to try, from the most exact to the shortest. */
export const PRECISIONS: readonly ExceptionPrecision[] = [
  { closed: 'containers', open: 'workloads' },
  { closed: 'containers', open: 'namespaces' },
  { closed: 'workloads', open: 'namespaces' },
];

/** The exceptions of one entry, at one precision. */
export interface EntryExceptions {
  readonly marks: Marks;
  /** The look-ups for the tests of one condition. */
  closed(tests: readonly FilterTest[]): LookUp;
  open(tests: readonly FilterTest[]): LookUp;
  /**
   * Set if the closed conditions built so far have widened exceptions, and `undefined` if they are exact. Routings store
   * this value. It is not a `Level`: `containers` means that all containers of an excepted workload are let through.
   */
  widened(): 'containers' | undefined;
}

/**
 * Prepares the marks and look-ups of exceptions at one precision. `policies` are those that fail closed, and `all` has
 * the exceptions of their phase (`exceptionsInPhase`).
 */
export function exceptionsAt(
  precision: ExceptionPrecision,
  policies: readonly CompiledPolicy[],
  all: readonly CompiledException[],
  evaluator: ConstantEvaluator,
): EntryExceptions {
  const distinct = groupsOf(policies, ({ name }) => name).map(([policy]) => policy);
  const relevant = all.filter((exception) => distinct.some(({ name }) => exception.policies.includes(name)));
  const exceptions = relevant.map((exception) =>
    exception.objects ? widenedTo(precision.closed, exception) : exception,
  );
  const marks = marksFor(distinct, exceptions, evaluator);

  // A condition looks up only the exceptions of the policies that its tests read.
  const rowsFor = (tests: readonly FilterTest[]): readonly ExceptionRow[] => {
    const policiesOf = (subset: readonly FilterTest[]): Set<string> =>
      new Set(subset.flatMap(({ excepts }) => excepts ?? []));
    const wanted = policiesOf(tests);
    const byName = policiesOf(tests.filter(({ of }) => of.mayLackOwner));
    return exceptions.flatMap((exception) => {
      const row = {
        exception,
        marks: marks.of(exception, wanted),
        needsNames: exception.policies.some((policy) => byName.has(policy)),
      };
      return row.marks.length > 0 ? [row] : [];
    });
  };

  return {
    marks,
    closed: (tests) => buildExceptionLookup(rowsFor(tests), ''),
    open: (tests) =>
      buildExceptionLookup(
        rowsFor(tests).map((row) => forOpen(row, precision.open)),
        ANY_MARK,
      ),
    widened() {
      const hasDroppedLimits =
        precision.closed === 'workloads' &&
        relevant.some((exception) => exception.objects && (exception.containers || namesValues(exception)));
      return hasDroppedLimits || marks.widened.size > 0 ? 'containers' : undefined;
    },
  };
}

/** The only mark of the open webhook, which just asks whether a request has any exception. */
const ANY_MARK = '*';

/**
 * Widens a row for the open webhook. A cost overrun would skip that webhook, so it runs no regular expression on the
 * names of objects. A row that would need one counts for its whole namespaces.
 */
function forOpen(row: ExceptionRow, level: Level): ExceptionRow {
  const { needsNames, exception } = row;
  const hasPattern = exception.objects?.some(({ name }) => isPattern(name));
  const widest = level === 'workloads' && (needsNames || hasPattern) ? 'namespaces' : level;
  return { exception: widenedTo(widest, exception), marks: [ANY_MARK], needsNames };
}

/** Removes the restrictions of an exception that the level does not keep, so that it covers more. */
function widenedTo(level: Level, exception: CompiledException): CompiledException {
  if (level === 'containers') return exception;
  const { containers, images, containerValues, matchConditions, objects, ...rest } = exception;
  return { ...rest, ...(objects && level === 'workloads' && { objects }) };
}
