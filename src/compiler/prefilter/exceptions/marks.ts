/**
 * Keeps requests with an exception out of the closed webhook. A look-up (lookup.ts) finds the exceptions of a request
 * once, and binds `e` to a string of *marks*, such as ` 0 3 4/proxy `. Each clause then tests for its own marks, as in
 * `!e.contains(' 3 ')`.
 *
 *   4                            the checks with the number 4 are excepted
 *   4/proxy                      only for the container `proxy`
 *   4?1/proxy                    only with the images, values or match conditions that have the number 1
 *   4?1/proxy=example.com/proxy  only for that container with an image from that repository
 *
 * Checks that have the same exceptions share the first number. What the second number stands for is written into the
 * clause. Repositories go into the marks where they can, so that exceptions which differ only in their repository share
 * one test. Drafted exceptions name a different one for each workload.
 *
 * The *closed* webhook is the one whose requests an outage refuses. A *clause* is one condition under which a policy
 * objects (../binding-filter.ts), and a *check* is a named validation. precision.ts creates the `Marks`, and
 * ../tests.ts applies them. Marks are found by substring, so the spaces around each are part of the format. variant.ts
 * writes the tests for the longer forms, which `markOf` and `markedContainers` make.
 * test/compiler/compile/exceptions/allowed-values.test.ts runs both.
 */
import {
  type CompiledException,
  type CompiledPolicy,
  type CompiledValidation,
  checkOf,
  exceptsCheck,
  isPattern,
  isWholeException,
  namesValues,
} from '#engine/policy';
import { allowedLists, extendsToOldObject } from '#engine/policy/matching/allowed-lists.ts';
import { groupBy, groupsOf } from '#engine/values';
import type { FilterClause } from '../binding-filter.ts';
import type { Case } from '../cases.ts';
import type { ConstantEvaluator } from '../constants.ts';
import { EXCEPTED } from '../names.ts';
import { and, not, or } from '../tree/logic.ts';
import { call, constant, FALSE, type Node, TRUE } from '../tree/node.ts';
import { conditionsHold } from './match-conditions.ts';
import {
  type ExceptionVariant,
  hasExceptedContainer,
  hasMark,
  holdsForAll,
  namesContainers,
  type Root,
} from './variant.ts';
import { clauseWithoutParts } from './without-parts.ts';

/** `e != ''`: some exception covers the request. */
export const HAS_EXCEPTION: Node = call('_!=_', EXCEPTED, constant(''));

export interface Marks {
  /** Whether some exception names the policy. */
  isExcepted(policy: string): boolean;
  /**
   * Applies the exceptions to a clause. `objection` is the clause without the excepted containers and values.
   * `unexcepted` is the condition that no exception covers the whole check.
   */
  unlessExcepted(policy: CompiledPolicy, clause: FilterClause, of: Case): { objection: Node; unexcepted: Node };
  /**
   * Returns the marks that an exception adds to `e` for these policies, each once and without the spaces. One for two
   * containers gives, for example, `['4/proxy', '4/init']`.
   */
  of(exception: CompiledException, policies: ReadonlySet<string>): readonly string[];
  /**
   * The policies whose filter excepts more than the exceptions say: a clause cannot tell containers apart, or the match
   * conditions of an exception with `objects` cannot be translated. `unlessExcepted` fills it, so read it after those calls.
   */
  readonly widened: ReadonlySet<string>;
  /**
   * The names of the exceptions without `objects` whose match conditions cannot be translated. Those count as false, or
   * the exception would cover its whole namespaces. `unlessExcepted` fills this too.
   */
  readonly untranslated: ReadonlySet<string>;
}

/**
 * What an exception can cover: one check of a policy. Without `check`, the errors that belong to no check, or all of a
 * mutating policy.
 */
interface ExceptablePart {
  readonly policy: string;
  readonly check: string | undefined;
}

/** Exceptions with the same mark. */
type ExceptionGroup = readonly [CompiledException, ...CompiledException[]];

/** Numbers the checks that these exceptions cover, and returns the functions that write and test their marks. */
export function marksFor(
  policies: readonly CompiledPolicy[],
  exceptions: readonly CompiledException[],
  evaluator: ConstantEvaluator,
): Marks {
  const parts = policies.flatMap((policy) =>
    [undefined, ...new Set(validationsOf(policy).map(checkOf))].map(
      (check): ExceptablePart => ({ policy: policy.name, check }),
    ),
  );
  const covering = new Map(
    parts.map((part) => [partKey(part), exceptions.filter((exception) => coversPart(exception, part))]),
  );
  const exceptionsOf = (part: ExceptablePart): readonly CompiledException[] => covering.get(partKey(part)) ?? [];

  // Parts with the same exceptions share a number, so that a policy that is only excepted whole needs one.
  const groups = [...groupBy(parts, (part) => String(exceptionsOf(part).map(({ name }) => name)))].flatMap(
    ([names, group]) => (names === '' ? [] : [group]),
  );
  const numbers = new Map(groups.flatMap((group, number) => group.map((part) => [partKey(part), number] as const)));
  const excepted = new Set(groups.flat().map(({ policy }) => policy));

  const widened = new Set<string>();
  const untranslated = new Set<string>();
  // An index into this list is the second number of a mark: the 1 in `4?1`.
  const variantKeys = [...new Set(exceptions.filter(namesValues).map(markedValuesKey))];
  const markOf = (number: number, exception: CompiledException): string =>
    namesValues(exception) ? `${number}?${variantKeys.indexOf(markedValuesKey(exception))}` : String(number);

  // The CEL of the match conditions that a group of exceptions shares. Where a filter cannot express them, they count
  // as true only if the exceptions name their workloads.
  const holdsFor = (policy: string, group: ExceptionGroup, of: Case, root: Root): Node => {
    const [exception] = group;
    if (!exception.matchConditions) return TRUE;
    const holds = conditionsHold(exception.matchConditions, of, root, evaluator);
    if (!holds && !exception.objects) {
      for (const { name } of group) untranslated.add(name);
      return FALSE;
    }
    if (!holds) widened.add(policy);

    const followsNew = root === 'old' && extendsToOldObject(exception);
    return or(holds ?? TRUE, followsNew ? holdsFor(policy, group, of, 'pod') : FALSE);
  };

  return {
    widened,
    untranslated,
    isExcepted: (policy) => excepted.has(policy),

    of(exception, wanted) {
      const coveredNumbers = groups.flatMap((group, number) =>
        group.some((part) => wanted.has(part.policy) && coversPart(exception, part)) ? [number] : [],
      );
      return coveredNumbers
        .map((number) => markOf(number, exception))
        .flatMap((mark) => markedContainers(exception)?.map((name) => `${mark}/${name}`) ?? mark);
    },

    unlessExcepted(policy, { objection, validation }, of) {
      const failed = validation === undefined ? undefined : validationsOf(policy)[validation];
      const part = { policy: policy.name, check: failed && checkOf(failed) };
      const number = numbers.get(partKey(part));
      if (number === undefined) return { objection, unexcepted: TRUE };

      const unexcepted = not(hasMark(constant(` ${number} `)));
      // Exceptions with the same mark agree in all that `markedValuesKey` has, so the first can stand for its group.
      const variants = groupsOf(exceptionsOf(part), (exception) => markOf(number, exception)).map(
        (group): ExceptionVariant => ({
          mark: markOf(number, group[0]),
          containers: [...new Set(group.flatMap((exception) => exception.containers ?? []))],
          images: group[0].images,
          hasImagesInMarks: hasImagesInMarks(group[0]),
          values: group[0].containerValues,
          lists: allowedLists(group[0]),
          hasConditions: group[0].matchConditions !== undefined,
          holds: (root) => holdsFor(policy.name, group, of, root),
          // An exception without `containers` has a mark without a slash, such as `4?1`, which is for all containers. A
          // plain `4` does not count here, because `unexcepted` tests for that.
          isForAll: namesValues(group[0]) && group.some(({ containers }) => !containers),
        }),
      );

      const narrowed = applyVariants(objection, variants, of, () => widened.add(policy.name));
      return { objection: narrowed, unexcepted };
    },
  };
}

/**
 * Narrows a clause by the exceptions that name containers, images, values or match conditions. Calls `onWidened` if an
 * exception for some containers has to count for the whole Pod.
 */
function applyVariants(clause: Node, variants: readonly ExceptionVariant[], of: Case, onWidened: () => void): Node {
  // An exception with match conditions, but without containers, images or `allow`, covers the whole clause.
  const withoutAllow = variants.filter(({ lists }) => lists.length === 0);
  const isUncovered = not(holdsForAll(withoutAllow, 'pod'));

  const forParts = variants.filter((variant) => namesContainers(variant) || variant.lists.length > 0);
  if (forParts.length === 0) return and(clause, isUncovered);

  const narrowed = clauseWithoutParts(clause, forParts, of);
  if (narrowed) return and(narrowed, isUncovered);

  // The clause cannot tell containers apart, so an exception for one container must count for the whole Pod.
  onWidened();

  // That does not concern the exceptions that name neither containers nor images. `forPod` keeps only those of each
  // variant, so that the values which they allow, such as host paths, are still left out of the clause.
  const forPod = forParts
    .filter((variant) => variant.isForAll && !variant.images)
    .map((variant) => ({ ...variant, containers: [] }));
  const isExcepted = or(...forParts.filter(namesContainers).map((variant) => hasExceptedContainer(variant, of)));
  return and(clauseWithoutParts(clause, forPod, of) ?? clause, isUncovered, not(isExcepted));
}

function validationsOf(policy: CompiledPolicy): readonly CompiledValidation[] {
  return 'validations' in policy ? policy.validations : [];
}

/**
 * Whether an exception's images go into its marks: it names containers and repositories, without a pattern, a tag or a
 * digest.
 *
 * A mark is compared as plain text with the container's name and the repository of its image, from which variant.ts has
 * cut the tag and the digest. So a mark with a tag, a digest or a pattern would never match. Such images become a
 * regular expression in the clause instead.
 */
function hasImagesInMarks({ containers, images }: CompiledException): boolean {
  if (!containers || !images) return false;
  return ![...containers, ...images].some(isPattern) && !images.some((image) => /[:@][^/]*$/.test(image));
}

/**
 * Returns what follows the slash in an exception's marks: `proxy`, or `proxy=example.com/proxy`. Returns `undefined` if
 * it names no containers.
 */
function markedContainers(exception: CompiledException): readonly string[] | undefined {
  const { containers, images = [] } = exception;
  return hasImagesInMarks(exception)
    ? containers?.flatMap((name) => images.map((image) => `${name}=${image}`))
    : containers;
}

/** Returns a key for what the second number of a mark stands for. Images that go into the marks are not part of it. */
function markedValuesKey(exception: CompiledException): string {
  const { images, containerValues, matchConditions, objects } = exception;
  return JSON.stringify([
    hasImagesInMarks(exception) || images,
    containerValues,
    allowedLists(exception),
    matchConditions?.map(({ expression }) => expression.source),
    matchConditions !== undefined && objects !== undefined,
  ]);
}

const partKey = ({ policy, check }: ExceptablePart): string => `${policy} ${check}`;

/** Whether an exception applies to this check or, for a part without a check, to the whole policy. */
function coversPart(exception: CompiledException, { policy, check }: ExceptablePart): boolean {
  if (check !== undefined) return exceptsCheck(exception, policy, check);
  // An exception from a mutation covers the whole policy also if it has match conditions.
  return (isWholeException(exception) || exception.mutations !== undefined) && exception.policies.includes(policy);
}
