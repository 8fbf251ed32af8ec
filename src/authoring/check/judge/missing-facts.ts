/**
 * Handles the facts that a policy reads but the files lack: params, a namespace's labels, looked-up objects and rights.
 *
 * By default `check` assumes that the cluster has only what the files have, and prints a hint (`recordAbsences`). With
 * `--missing-facts` it assumes nothing, and such a fact is unknown (`knownFacts`).
 */

import { oneLine, shellCommand } from '#authoring/output';
import { CONTEXT_KINDS, typeOf } from '#authoring/simulate';
import { labelsOf, parseSelector, selectorText } from '#engine/kubernetes';
import {
  allPolicies,
  type CompiledPolicies,
  type Fact,
  type Facts,
  type Needs,
  NO_FACTS,
  type ObjectNeed,
  type ParamNeed,
} from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';
import type { FactSource, Snapshot } from '#runtime/facts';
import type { ObjectFinding } from '../results.ts';

/** The values of `--missing-facts`. Both report a policy as not checked, and `fail` also gives the exit code 3. */
export const MISSING_FACTS = ['skip', 'fail'] as const;
export type MissingFacts = (typeof MISSING_FACTS)[number];

/** A fact that the files lack, and how the user can get it from the cluster. */
interface FactGap {
  /** Its description in a message, such as `the ConfigMap platform/owners`. */
  readonly what: string;
  /** The arguments of `kubectl get` that print it. */
  readonly query: readonly string[];
  readonly isList?: boolean;
}

const ACCESS_GAP: FactGap = {
  what: 'the roles of the cluster',
  query: ['clusterroles,clusterrolebindings,roles,rolebindings', '-A'],
};

function namespaceGap(name: string): FactGap {
  return { what: `the labels of the namespace ${name}`, query: ['namespace', name] };
}

function objectGap(need: ParamNeed | ObjectNeed): FactGap {
  const { apiVersion, kind, resource, namespace, name } = need;
  const [, group] = /^(.+)\//.exec(apiVersion) ?? [];
  const parsed = 'selector' in need && need.selector ? parseSelector(need.selector) : undefined;
  const selector = parsed && !('error' in parsed) ? selectorText(parsed) : '';

  const query = [group ? `${resource}.${group}` : resource];
  if (name) query.push(name);
  if (selector) query.push('-l', selector);
  if (namespace) query.push('-n', namespace);
  else if ('namespaced' in need && need.namespaced) query.push('-A');

  if (name) return { what: `the ${kind} ${namespace ? `${namespace}/` : ''}${name}`, query, isList: false };
  return {
    what: `the ${resource} of ${namespace ? `the namespace ${namespace}` : 'the cluster'}`,
    query,
    isList: true,
  };
}

function commandOf({ query }: FactGap): string {
  return `\`${shellCommand(['kubectl', 'get', ...query, '-o', 'yaml'])}\``;
}

/** Builds an unknown fact whose message tells the user how to supply it. */
function missingFact(gap: FactGap): Fact<never> {
  // An empty List does not say which kind was listed, so passing it to `--cluster-objects` would not help.
  const ifEmpty = gap.isList ? '. If that lists nothing, only the cluster can check this policy' : '';
  return {
    kind: 'unknown',
    message: `no file has ${gap.what}; give --cluster-objects the output of ${commandOf(gap)}${ifEmpty}`,
  };
}

/** A namespace that can have more labels in the cluster. */
export interface PartlyKnownNamespace {
  /** The keys of the labels that it surely has. */
  readonly labels: readonly string[];
  readonly cause: string;
}

/**
 * Finds the namespaces whose labels in the cluster may differ from those in the files, and returns them by name.
 *
 * An apply keeps the labels that others have set, so an application's own Namespace does not show all of them. They
 * count as fully known only if `ofCluster` has the Namespace too, and the files drop none of its labels.
 */
export function partlyKnownNamespaces(
  snapshot: Snapshot,
  ofCluster: readonly JsonObject[],
): ReadonlyMap<string, PartlyKnownNamespace> {
  const storedNamespaces = new Map(
    ofCluster
      .filter(({ kind }) => kind === 'Namespace')
      .map((object) => [stringAt(object, 'metadata', 'name'), object]),
  );

  const partlyKnown = new Map<string, PartlyKnownNamespace>();
  for (const [name, namespace] of snapshot.namespaces ?? []) {
    const labels = Object.keys(labelsOf(namespace));
    const stored = storedNamespaces.get(name);
    const removed = Object.keys(labelsOf(stored ?? {})).filter((label) => !labels.includes(label));
    if (stored && removed.length === 0) continue;

    const cause = stored
      ? `kubectl would remove ${removed.join(', ')} from the labels of the namespace ${name}, but Helm or Flux may not`
      : `the namespace ${name} can have more labels than its manifest; give --cluster-objects the output of ${commandOf(namespaceGap(name))}`;
    partlyKnown.set(name, { labels, cause });
  }
  return partlyKnown;
}

function hasNoObjects(fact: Fact<readonly JsonObject[]> | undefined): boolean {
  return fact?.kind === 'absent' || (fact?.kind === 'found' && fact.value.length === 0);
}

/**
 * Wraps `assumed` so that a fact which the files lack is `unknown`, instead of being assumed absent.
 *
 * `snapshot` has the objects of all files, and `ofCluster` those of `--cluster-objects`. Only the latter make a list or
 * the roles complete: a chart's own Ingress does not show that the cluster has no other.
 */
export function knownFacts(assumed: FactSource, snapshot: Snapshot, ofCluster: readonly JsonObject[]): FactSource {
  const hasNamespace = (name: string): boolean => snapshot.namespaces?.has(name) === true;
  const hasRoles = ofCluster.some((object) => CONTEXT_KINDS.access.some((kind) => kind === typeOf(object)));
  // The lists that count as complete: `<kind> <namespace>`, with an empty namespace for a list across all of them.
  const completeLists = new Set(
    ofCluster.flatMap((object) =>
      ['', stringAt(object, 'metadata', 'namespace')].map((place) => `${object['kind']} ${place}`),
    ),
  );
  const lacksObjects = (need: ObjectNeed, fact: Fact<readonly JsonObject[]> | undefined): boolean =>
    need.verb === 'get' ? hasNoObjects(fact) : !completeLists.has(`${need.kind} ${need.namespace ?? ''}`);

  return {
    images: assumed.images,
    // The engine gets these facts before it asks. Offer only a namespace that the files have: `assumed` would make up
    // any other.
    atHand: (name) => (name && hasNamespace(name) && assumed.atHand?.(name)) || NO_FACTS,
    async answer(needs) {
      const facts = await assumed.answer(hasRoles ? needs : { ...needs, access: [] });
      const namespaces = new Map(facts.namespaces);
      const params = new Map(facts.params);
      const objects = new Map(facts.objects);
      const access = new Map(facts.access);

      for (const name of needs.namespaces)
        if (!hasNamespace(name)) namespaces.set(name, missingFact(namespaceGap(name)));
      for (const need of needs.params)
        if (hasNoObjects(params.get(need.key))) params.set(need.key, missingFact(objectGap(need)));
      for (const need of needs.objects ?? [])
        if (lacksObjects(need, objects.get(need.key))) objects.set(need.key, missingFact(objectGap(need)));
      if (!hasRoles) for (const { key } of needs.access) access.set(key, missingFact(ACCESS_GAP));

      return { namespaces, params, objects, access };
    },
  };
}

export interface AbsenceRecorder {
  /** Gives the same answers as the wrapped source, and records them. */
  readonly facts: FactSource;
  /**
   * Returns a line for each param that was assumed not to exist, and each policy that reads it. A look-up often finds
   * nothing in a real cluster too, so it gets a line only if its policy has one of the `findings`.
   */
  hints(findings: readonly ObjectFinding[]): readonly string[];
}

/** Wraps a source of facts to record which params and look-ups it found nothing for. Use one for each judged object. */
export function recordAbsences(assumed: FactSource, { validating, mutating }: CompiledPolicies): AbsenceRecorder {
  const answered: (readonly [Needs, Facts])[] = [];
  // Without any role among the files, `assumed` rejects a question to the authorizer.
  let hasOpenAccessCheck = false;
  const readersOf = (need: ParamNeed): readonly string[] =>
    allPolicies({ validating, mutating })
      .filter(({ paramKind }) => paramKind?.kind === need.kind)
      .filter(({ bindings }) => bindings.some(({ paramRef }) => paramRef && paramRef.name === need.name))
      .map(({ name }) => name);
  const policiesWithFindings = (need: ObjectNeed, findings: readonly ObjectFinding[]): readonly string[] =>
    validating
      .filter(({ lookups }) => lookups?.some(({ kind }) => kind === need.kind))
      .map(({ name }) => name)
      .filter((name) => findings.some(({ policy }) => policy === name));

  return {
    facts: {
      ...assumed,
      async answer(needs, request) {
        hasOpenAccessCheck = needs.access.length > 0;
        const facts = await assumed.answer(needs, request);
        hasOpenAccessCheck = needs.access.some(({ key }) => facts.access.get(key)?.kind !== 'found');
        answered.push([needs, facts]);
        return facts;
      },
    },
    hints(findings) {
      const lines = answered.flatMap(([{ params, objects = [] }, facts]) => [
        ...params
          .filter(({ key }) => hasNoObjects(facts.params.get(key)))
          .flatMap((need) => hintsFor(need, readersOf(need))),
        ...objects
          .filter(({ key }) => hasNoObjects(facts.objects?.get(key)))
          .flatMap((need) => hintsFor(need, policiesWithFindings(need, findings))),
      ]);
      if (hasOpenAccessCheck)
        lines.push(
          `a policy asks the authorizer: add the output of ${commandOf(ACCESS_GAP)} to the files, and give --as`,
        );
      return [...new Set(lines)];
    },
  };
}

function hintsFor(need: ParamNeed | ObjectNeed, policies: readonly string[]): readonly string[] {
  const gap = objectGap(need);
  const fix = `add the output of ${commandOf(gap)} to the files, or give --missing-facts skip`;
  return policies.map((name) => oneLine(`${name} was not checked with ${gap.what}, which no file has: ${fix}`));
}
