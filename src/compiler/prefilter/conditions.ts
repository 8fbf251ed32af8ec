/**
 * Joins the tests of one webhook into its match conditions. A *test* is one reason to send a request (tests.ts), and a
 * *case* is one operation on one resource (cases.ts). entry-filter.ts calls this for each webhook.
 *
 * From the outside in, a condition has these layers:
 *
 *   1. `byResources`: a test of the resource, if the filter is split into several conditions.
 *   2. `conditionFor`: `e` is bound to the marks of the request's exceptions.
 *   3. `someHolds`: `c` is bound to the number of the request's case.
 *   4. family.ts: the tests of that case's family, behind a size test.
 *
 * The API server limits the cost of each condition. So `conditionFor` subtracts what the outer layers can cost, and the
 * size tests get the rest as their limit.
 */
import { PER_CALL_LIMIT } from '#engine/policy';
import { type Group, groupsOf, memo } from '#engine/values';
import { affixTemplate, withEmptyAffixes } from './affixes.ts';
import type { Case } from './cases.ts';
import { costOfNaming } from './cost/literals.ts';
import type { LookUp } from './exceptions/lookup.ts';
import { HAS_EXCEPTION } from './exceptions/marks.ts';
import { caseKeysOf, type FamilyOptions, familyCondition, type IsCase } from './family.ts';
import { CASE, EXCEPTED } from './names.ts';
import type { SizeContext } from './passes/guard-sizes.ts';
import { CONDITION_PASSES, runPasses } from './passes/index.ts';
import { joinChoices } from './passes/join-choices.ts';
import { simplify } from './passes/simplify.ts';
import type { Shard } from './shards.ts';
import { type FilterTest, keyOfTests, lengthOfTests } from './tests.ts';
import { and, not, or } from './tree/logic.ts';
import { binding, constant, finished, ident, inList, type Node, select, source, TRUE } from './tree/node.ts';

/** CEL that computes the `Case.key` of a request, such as `CREATE apps/deployments/`. */
const CASE_KEY =
  "request.operation + ' ' + request.resource.group + '/' + request.resource.resource + '/' + request.?subResource.orValue('')";
const OPERATION = select(ident('request'), 'operation');
const GROUP = select(ident('request'), 'resource', 'group');
const RESOURCE = select(ident('request'), 'resource', 'resource');

export interface ConditionOptions extends Omit<SizeContext, 'roots' | 'limit'> {
  /** A condition for further requests that the webhook gets. It never fails, and costs the same for any request. */
  readonly also: Node;
  /** Builds the CEL that computes `EXCEPTED` for these tests. */
  lookUp(tests: readonly FilterTest[]): LookUp;
}

/** The finished CEL of one match condition. */
export interface WrittenCondition {
  readonly text: string;
  /** Shorter expressions that all compile only if the text does. Clusters with other exceptions share them. */
  readonly pieces: readonly string[];
}

/**
 * Builds the match conditions of one webhook. They never fail, and all of them hold if one of the tests does. Returns
 * an empty list if the webhook is not needed. Throws `TooComplex`.
 *
 * A long filter is split into several conditions. The API server's time to compile a condition grows with the square of
 * its length, because cel-go's checker copies its table of types at each call.
 */
export function buildMatchConditions(shard: Shard, options: ConditionOptions): readonly WrittenCondition[] {
  const { also } = options;
  const { cases, foreign = [] } = shard;
  const isInGroups = cases ? inList(GROUP, [...new Set(cases.flatMap(({ group }) => group ?? []))]) : TRUE;
  const tests = shard.tests.flatMap((test) => assumingFact(isInGroups, test));
  if (tests.length === 0 && also.value === false) return [];

  const isSingle = cases !== undefined || tests.length === 0;
  const conditions = isSingle ? [conditionFor(tests, cases, options)] : byResources(tests, options);
  if (foreign.length === 0) return conditions;

  // The first condition leaves out the cases that belong to other shards.
  const { text } = not(inList(source(CASE_KEY), caseKeysOf(foreign)));
  return [{ text, pieces: [text] }, ...conditions];
}

/**
 * Splits tests into one condition for each set of resources. The API server ANDs the conditions, so each is true for
 * the resources that it does not decide. For Pods and Services, that is in outline:
 *
 *   request.resource.resource != 'pods' || <tests for Pods>
 *   request.resource.resource == 'pods' || <tests for all other resources>
 */
function byResources(tests: readonly FilterTest[], options: ConditionOptions): readonly WrittenCondition[] {
  const wildcards = tests.filter((candidate) => resourceOf(candidate) === '');
  const sets = resourceSets(tests).map((resources) => {
    const named = tests.filter((candidate) => resources.includes(resourceOf(candidate)));
    const groups = [...new Set(named.flatMap(({ of }) => of.group ?? []))];
    const isInGroups = wildcards.length > 0 ? inList(GROUP, groups) : TRUE;
    return { resources, isInGroups, isInSet: and(inList(RESOURCE, resources), isInGroups) };
  });

  return sets.map(({ resources, isInGroups, isInSet }, index) => {
    const testsOfSet = tests.filter((candidate) => ['', ...resources].includes(resourceOf(candidate)));
    // The last condition decides every request that the others leave, so only the others can drop the wildcard tests of
    // other API groups. Wildcards take a share of the cost limit, and Pod templates, which come first, need all of it.
    const isLast = index === sets.length - 1;
    const needed = isLast ? testsOfSet : testsOfSet.flatMap((candidate) => assumingFact(isInGroups, candidate));
    const isDecidedElsewhere = isLast ? joinChoices(or(...sets.slice(0, -1).map((set) => set.isInSet))) : not(isInSet);
    return conditionFor(needed, undefined, { ...options, also: or(isDecidedElsewhere, options.also) });
  });
}

/**
 * Builds one match condition, of the form `<also> || [<look-up of exceptions>].exists(e, <some test holds>)`. The
 * look-up is left out if no test reads `e`. `cases` lists the cases of all requests that get here, if they are known.
 */
function conditionFor(
  tests: readonly FilterTest[],
  cases: Shard['cases'],
  { also, lookUp, ...sizes }: ConditionOptions,
): WrittenCondition {
  const { marks, sample, cost } = lookUp(tests);
  const limit = PER_CALL_LIMIT - FRAME_COST - Math.ceil(cost / LOOK_UP_STEP) * LOOK_UP_STEP;

  // The body is cached across clusters, so the key must hold all that it depends on.
  const template = affixTemplate(tests);
  const { evaluator, isTerse = false } = sizes;
  const key = JSON.stringify([
    evaluator.version,
    evaluator.minor,
    isTerse,
    limit,
    cases && caseKeysOf(cases),
    keyOfTests(template.tests),
  ]);
  const body = bodies(key, () => {
    const naming = costOfNaming(tests.flatMap(({ when, objection }) => [when, objection]));
    const tree = someHolds(template.tests, cases, { ...sizes, variables: template.variables, limit: limit - naming });
    return finished(runPasses(CONDITION_PASSES, tree, undefined));
  });

  const framed = (value: Node, inner: Node): string => or(also, binding(EXCEPTED.name, value, inner)).text;
  return {
    text: framed(marks, finished(body, template.fill)),
    pieces: [framed(constant(''), finished(body, withEmptyAffixes)), framed(sample, HAS_EXCEPTION)],
  };
}

/**
 * Caches conditions without their affixes and their look-up of exceptions. So clusters share them, even if they except
 * different workloads from the same checks. A routing has about twenty.
 */
const bodies = memo<Node>(400);
/** The cost of a look-up is rounded up to half a percent of the limit, so that similar ones share a body. */
const LOOK_UP_STEP = 5_000;

/**
 * The cost reserved for the CEL around the families: testing the resource and the case, and binding `pod` and `old`.
 * Those need a few hundred.
 */
const FRAME_COST = 20_000;

/**
 * The share of the cost limit for rules with wildcards, whose requests can be in another family too. They mostly read
 * only metadata.
 */
const WILDCARD_SHARE = 0.3;

/**
 * Simplifies a wildcard test for requests where `fact` holds, and drops it if it cannot hold for them. Other tests stay
 * as they are.
 */
function assumingFact(fact: Node, test: FilterTest): readonly FilterTest[] {
  if (resourceOf(test) !== '') return [test];
  const when = simplify(test.when, fact);
  return when.value === false ? [] : [{ ...test, when }];
}

/** The resource of a test. It is empty for a wildcard. */
const resourceOf = ({ of }: FilterTest): string => of.resource ?? '';

/** In characters. Up to this length a condition compiles within milliseconds, so it is not split. */
const SHORT = 8_000;
/**
 * The most sets of resources, besides the set with Pod templates. Each set costs every request a test, and repeats the
 * wildcard tests.
 */
const MOST_SETS = 4;

/**
 * Divides the resources into sets that each get a condition. Short tests stay in one set. Otherwise the resources with
 * Pod templates come first, and the other sets keep a family together where they can.
 */
function resourceSets(tests: readonly FilterTest[]): readonly (readonly string[])[] {
  const resources = (subset: readonly FilterTest[]): string[] => [...new Set(subset.map(resourceOf))].filter(Boolean);
  const repeated = 2 * MOST_SETS * lengthOfTests(tests.filter((candidate) => resourceOf(candidate) === ''));
  if (lengthOfTests(tests) < SHORT + repeated) return [resources(tests)];

  const workloads = resources(tests.filter(({ of }) => of.template));
  const otherResources = resources(groupsOf(tests, ({ of }) => of.family).flat()).filter(
    (name) => !workloads.includes(name),
  );
  const size = Math.max(MOST_SETS, Math.ceil(otherResources.length / MOST_SETS));
  const otherSets = groupsOf(otherResources, (name) => String(Math.floor(otherResources.indexOf(name) / size)));
  return workloads.length === 0 ? otherSets : [workloads, ...otherSets];
}

/**
 * Builds the condition that at least one test holds. It looks up the request's case once, as the number `c`, and then
 * asks the family of that case. In outline:
 *
 *   [{'CREATE /pods/': 0, 'UPDATE /pods/': 1, 'CREATE /services/': 2}[?<key of the request>].orValue(-1)]
 *     .exists(c, c in [0, 1] && <tests for Pods> || c == 2 && <tests for Services>)
 *
 * A wildcard case has no number, and is recognised by its operation. `possible` lists the cases of all requests that
 * get here, if they are known.
 */
function someHolds(
  tests: readonly FilterTest[],
  possible: Shard['cases'],
  { limit, ...sizes }: Omit<FamilyOptions, 'isAnyCase'>,
): Node {
  const families = groupsOf(tests, ({ of }) => of.family);
  const casesOf = (subset: readonly FilterTest[]): readonly Case[] => subset.map(({ of }) => of);
  const keys = caseKeysOf(casesOf(families.flat().filter(resourceOf)));

  const isAnyCase: IsCase = (cases) => {
    const wanted = caseKeysOf(cases);
    if (possible?.every(({ key, operation }) => wanted.includes(key) || wanted.includes(operation))) return TRUE;

    const numbers = caseKeysOf(cases.filter(({ resource }) => resource)).map((key) => keys.indexOf(key));
    numbers.sort((a, b) => a - b);
    const wildcardOperations = caseKeysOf(cases.filter(({ resource }) => !resource)).toSorted();
    return or(inList(CASE, numbers), inList(OPERATION, wildcardOperations));
  };

  // A request is in at most one named family, but can match the wildcards too. Those two then share the cost limit.
  const isShared = families.length > 1 && !tests.every(resourceOf);
  const limitOf = ([first]: Group<FilterTest>): number => {
    if (!isShared) return limit;
    return limit * (resourceOf(first) === '' ? WILDCARD_SHARE : 1 - WILDCARD_SHARE);
  };
  const whole = or(
    ...families.map((family) =>
      and(isAnyCase(casesOf(family)), familyCondition(family, { isAnyCase, limit: limitOf(family), ...sizes })),
    ),
  );

  const table = constant(Object.fromEntries(keys.map((key, index) => [key, index])));
  return binding(CASE.name, source(`${table.text}[?${CASE_KEY}].orValue(-1)`), whole);
}
