/**
 * Runs `postern check --compare` for one cluster: it compares postern's findings for the stored objects with those that
 * Kyverno and Gatekeeper have reported. It only reads.
 *
 * Each original rule is paired with the policies that name it. own-results.ts judges each stored object, and the pair's
 * `Tally` compares that with the old engine's report. A mutation has no report: an object that the original has seen
 * must need no further change.
 */

import { type ClusterToCheck, type JudgePolicies, objectsInCluster, type Targets } from '#authoring/check';
import type { Io } from '#authoring/output';
import { boundRules, clusterKindsFor } from '#authoring/simulate';
import type { ClusterLister } from '#cluster-client';
import { type NamedRule, parseApiVersion } from '#engine/kubernetes';
import { type CompiledPolicies, pluralsOf } from '#engine/policy';
import { editAt, groupsOf, type JsonObject, once, stringAt, withMember } from '#engine/values';
import { readEngines } from '../cluster.ts';
import { type ImportedPolicy, importedPolicies, originalKey } from '../originals/original.ts';
import { collectInventory } from '../translate.ts';
import { constraintReport } from './gatekeeper-audit.ts';
import { kyvernoReports } from './kyverno-reports.ts';
import { lastChange, type OriginalRule, originalRules } from './original-rules.ts';
import { type OwnJudge, type OwnResult, type OwnResults, ownJudge } from './own-results.ts';
import type { RuleReport, StoredObject } from './reported.ts';
import { type RuleComparison, Tally } from './tally.ts';

/** A rule of the old engine, and postern's policies for it. */
interface Pair extends OriginalRule {
  /** The names of the policies that have a binding in this cluster. */
  readonly policies: readonly string[];
  readonly tally: Tally;
}

interface Validation extends Pair {
  readonly report: RuleReport;
}

interface Mutation extends Pair {
  /** When the original was last changed. It has seen the objects that were created later. */
  readonly changedAt: number;
}

/**
 * Returns a comparison for each original rule, and for each imported policy whose original is gone. The `JudgePolicies` has
 * the policies that the cluster gets, with the objects of their files. Throws `InputError`.
 */
export async function compareEngines(
  { context, reader: client }: Pick<ClusterToCheck, 'context' | 'reader'>,
  targets: Pick<Targets, 'surroundings'>,
  { compiled: all, objects = [] }: JudgePolicies,
  io: Io,
): Promise<readonly RuleComparison[]> {
  const resources = once(() => client.resources());
  const reader = { ...client, resources };
  const { served } = await resources();

  // Pair the rules.
  io.progress('reading the policies of the old engine');
  const manifests = await readEngines(reader, context, served);
  const imported = importedPolicies(objects).filter((policy) => isBound(policy, all));
  const pairs = originalRules(manifests).map((rule) => pairOf(rule, imported));
  const paired = pairs.filter(({ policies }) => policies.length > 0);

  // Read what the old engines have found.
  io.progress('reading the reports of the old engine');
  const inventory = collectInventory(manifests, true, io.now());
  const ofEngine = (engine: string): readonly Pair[] =>
    paired.filter(({ original, isMutating }) => !isMutating && original.engine === engine);
  const reports = await kyvernoReports(ofEngine('Kyverno'), inventory, reader, served);
  const validations = [
    // INVARIANT: `kyvernoReports` has one report for each rule.
    ...ofEngine('Kyverno').map((pair, index) => ({ ...pair, report: reports[index] as RuleReport })),
    ...ofEngine('Gatekeeper').map((pair) => ({ ...pair, report: constraintReport(pair.source, inventory) })),
  ];
  for (const { report, tally } of validations) if (report.flaw !== undefined) tally.doubt(report.flaw);
  const mutations = paired
    .filter(({ isMutating }) => isMutating)
    .map((pair) => ({ ...pair, changedAt: lastChange([pair.source.object]) }));

  // Judge the stored objects.
  const compiled = onlyPoliciesOf(paired, all);
  const { facts, images } = await targets.surroundings(compiled);
  const judge = ownJudge(
    compiled,
    clusterKindsFor(compiled, objects),
    facts && { ...facts, ...(images && { images }) },
  );
  await scan(reader, { compiled, judge, validations, mutations }, io);

  return [...pairs.map(comparisonOf), ...withoutOriginal(imported, pairs)];
}

function isBound({ name, isMutating }: ImportedPolicy, compiled: CompiledPolicies): boolean {
  const policies = isMutating ? compiled.mutating : compiled.validating;
  return policies.some((policy) => policy.name === name && policy.bindings.length > 0);
}

/** Finds the policies for a rule, and starts its tally. A rule without any cannot be compared. */
function pairOf(rule: OriginalRule, imported: readonly ImportedPolicy[]): Pair {
  const policies = imported
    .filter(
      ({ original, isMutating }) =>
        isMutating === rule.isMutating && originalKey(original) === originalKey(rule.original),
    )
    .map(({ name }) => name);

  const tally = new Tally(rule.original);
  const hint = rule.isMutating ? '; an import with --warn writes no mutations' : '';
  if (policies.length === 0) tally.doubt(`postern has no policy for it in this cluster${hint}`);
  return { ...rule, policies, tally };
}

function onlyPoliciesOf(pairs: readonly Pair[], compiled: CompiledPolicies): CompiledPolicies {
  const isPaired = (isMutating: boolean) => (policy: { readonly name: string }) =>
    pairs.some((pair) => pair.isMutating === isMutating && pair.policies.includes(policy.name));
  return {
    ...compiled,
    validating: compiled.validating.filter(isPaired(false)),
    mutating: compiled.mutating.filter(isPaired(true)),
  };
}

interface Scan {
  readonly compiled: CompiledPolicies;
  readonly judge: OwnJudge;
  readonly validations: readonly Validation[];
  readonly mutations: readonly Mutation[];
}

/** Adds each stored object to the tallies. It holds one page of objects at a time. */
async function scan(reader: ClusterLister, { compiled, judge, validations, mutations }: Scan, io: Io): Promise<void> {
  const needs = [
    ...validations.map((pair) => ({ pair, rules: [...rulesOf(pair, compiled), ...violatorRules(pair.report)] })),
    ...mutations.map((pair) => ({ pair, rules: rulesOf(pair, compiled) })),
  ];
  const allRules = needs.flatMap(({ rules }) => rules);

  // `managedFields` tell whether an object has changed since the old engine's scan.
  const lister: ClusterLister = { ...reader, page: (request) => reader.page({ ...request, withManagedFields: true }) };

  let count = 0;
  for await (const listed of objectsInCluster(lister, allRules, { withDebugContainers: true })) {
    if ('error' in listed) {
      const cause = `${listed.name} cannot be listed: ${listed.error.message}`;
      for (const { pair, rules } of needs) if (listed.isNeededBy(rules)) pair.tally.doubt(cause);
      continue;
    }
    if (!listed.toJudge) continue;

    io.progress(`compared ${count++} objects`);
    const stored = storedObjectOf(listed.toJudge.object);
    const request = judge.requestFor(stored.object, listed.toJudge.resource ?? '');

    const validated = await judge.validate(request);
    for (const { tally, policies, report } of validations)
      tally.addValidation(stored, strongest(validated, policies), report.resultFor(stored), report.excuse);

    const createdAt = Date.parse(stringAt(stored.object, 'metadata', 'creationTimestamp'));
    const seenBy = mutations.filter(({ changedAt }) => createdAt > changedAt);
    if (seenBy.length === 0) continue;
    const mutated = await judge.mutate(
      request,
      seenBy.flatMap(({ policies }) => policies),
    );
    for (const { tally, policies } of seenBy) {
      const result = strongest(mutated, policies);
      if (result) tally.addMutation(stored, result);
    }
  }
}

function rulesOf(pair: Pair, compiled: CompiledPolicies): readonly NamedRule[] {
  return boundRules(onlyPoliciesOf([pair], compiled));
}

/**
 * Builds rules for the kinds of the reported violators, so that those are listed even if postern's policy does not
 * match them.
 */
function violatorRules({ kinds }: RuleReport): readonly NamedRule[] {
  return groupsOf(kinds, ({ group, kind }) => `${group}/${kind}`).map(([{ group, kind }]) => ({
    apiGroups: [group],
    apiVersions: ['*'],
    operations: ['CREATE'],
    resources: pluralsOf(kind),
  }));
}

function storedObjectOf(listed: JsonObject): StoredObject {
  const { group = '', version = '' } = parseApiVersion(stringAt(listed, 'apiVersion')) ?? {};
  const field = (name: string): string => stringAt(listed, 'metadata', name);
  return {
    object: editAt(listed, ['metadata'], (metadata) => withMember(metadata, 'managedFields', undefined)),
    group,
    version,
    kind: stringAt(listed, 'kind'),
    namespace: field('namespace'),
    name: field('name'),
    uid: field('uid'),
    changedAt: lastChange([listed]),
  };
}

const STRONGEST_FIRST: readonly OwnResult['verdict'][] = [
  'violation',
  'changes',
  'undecided',
  'repeats',
  'ignored',
  'pass',
];

/**
 * Picks the most severe result among the policies of one rule. Returns `undefined` if none of them matches the object.
 */
function strongest(results: OwnResults, policies: readonly string[]): OwnResult | undefined {
  const rank = ({ verdict }: OwnResult): number => STRONGEST_FIRST.indexOf(verdict);
  return policies.flatMap((name) => results.get(name) ?? []).sort((first, second) => rank(first) - rank(second))[0];
}

function comparisonOf({ original, isMutating, policies, tally }: Pair): RuleComparison {
  const withoutObjects = isMutating
    ? 'no object that it matches was created since its last change'
    : 'no stored object matches it';
  return { ...original, isMutating, policies, ...tally.result(withoutObjects) };
}

/** Builds the comparisons for imported policies whose original is not in the cluster. */
function withoutOriginal(imported: readonly ImportedPolicy[], pairs: readonly Pair[]): readonly RuleComparison[] {
  const present = new Set(pairs.map(({ original }) => originalKey(original)));
  const orphans = imported.filter(({ original }) => !present.has(originalKey(original)));

  return groupsOf(orphans, ({ original }) => originalKey(original)).map((group) => ({
    ...group[0].original,
    isMutating: group.every(({ isMutating }) => isMutating),
    policies: group.map(({ name }) => name),
    ...new Tally(group[0].original).result('the cluster does not have this original'),
  }));
}
