/**
 * Handles the facts that a policy reads but the files lack: params, a namespace's labels, looked-up objects and rights.
 *
 * `knownFacts` makes each of them unknown, for `--missing-facts`. Without that flag, `unknownFactsOf` does so for the
 * trials of open-checks.ts.
 */

import { shellCommand } from '#authoring/output/escape.ts';
import { assumedLookup, CONTEXT_KINDS, typeOf } from '#authoring/simulate';
import { labelsOf, NAMESPACE_NAME, parseSelector, selectorText } from '#engine/kubernetes';
import { type Fact, NO_FACTS, type ObjectNeed, type ParamNeed } from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';
import type { FactSource, Snapshot } from '#runtime/facts';
import type { UnknownNamespace } from './fact-trial.ts';
import type { ListAnswer, UnknownFacts } from './open-checks.ts';

/** The values of `--missing-facts`. Both report a policy as not checked, and `fail` also gives the exit code 3. */
export const MISSING_FACTS = ['skip', 'fail'] as const;
export type MissingFacts = (typeof MISSING_FACTS)[number];

/** The words that tell a user what is missing. Each place that presents results has its own. */
export interface FactAdvice {
  /** Stands before the fact: `no file has`. */
  readonly lacks: string;
  /** Stands before `the output of` and a command: `give --cluster-objects`. */
  readonly supply: string;
  /** How to name the user of a request: `give --as`. */
  readonly user: string;
}

export const COMMAND_ADVICE: FactAdvice = { lacks: 'no file has', supply: 'give --cluster-objects', user: 'give --as' };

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

/** Tells the user what is missing, and how to supply it. */
function missingText(gap: FactGap, { lacks, supply }: FactAdvice): string {
  // An empty List does not say which kind was listed, so passing it to `--cluster-objects` would not help.
  const ifEmpty = gap.isList ? '. If that lists nothing, only the cluster can check this policy' : '';
  return `${lacks} ${gap.what}; ${supply} the output of ${commandOf(gap)}${ifEmpty}`;
}

/**
 * Finds the namespaces whose labels in the cluster may differ from those in the files, and returns them by name.
 *
 * An apply keeps the labels that others have set, so an application's own Namespace does not show all of them. They
 * count as fully known only if `ofCluster` has the Namespace too, and the files drop none of its labels.
 */
export function partlyKnownNamespaces({
  snapshot,
  ofCluster,
  advice,
}: FileFacts): ReadonlyMap<string, UnknownNamespace> {
  const storedNamespaces = new Map(
    ofCluster
      .filter(({ kind }) => kind === 'Namespace')
      .map((object) => [stringAt(object, 'metadata', 'name'), object]),
  );

  const partlyKnown = new Map<string, UnknownNamespace>();
  for (const [name, namespace] of snapshot.namespaces ?? []) {
    const labels = Object.keys(labelsOf(namespace));
    const stored = storedNamespaces.get(name);
    const removed = Object.keys(labelsOf(stored ?? {})).filter((label) => !labels.includes(label));
    if (stored && removed.length === 0) continue;

    const cause = stored
      ? `kubectl would remove ${removed.join(', ')} from the labels of the namespace ${name}, but Helm or Flux may not`
      : `the namespace ${name} can have more labels than its manifest; ${advice.supply} the output of ${commandOf(namespaceGap(name))}`;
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
 * Only the objects of `--cluster-objects` make a list or the roles complete: a chart's own Ingress does not show that
 * the cluster has no other.
 */
export function knownFacts({ assumed, snapshot, ofCluster, advice }: FileFacts): FactSource {
  const missingFact = (gap: FactGap): Fact<never> => ({ kind: 'unknown', message: missingText(gap, advice) });
  const hasNamespace = (name: string): boolean => snapshot.namespaces?.has(name) === true;
  const hasRoles = ofCluster.some((object) => CONTEXT_KINDS.access.some((kind) => kind === typeOf(object)));
  const isIncomplete = incompleteLists(ofCluster);
  const lacksObjects = (need: ObjectNeed, fact: Fact<readonly JsonObject[]> | undefined): boolean =>
    need.verb === 'get' ? hasNoObjects(fact) : isIncomplete(need);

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

/** What the files say about the cluster, and what they leave open. */
export interface FileFacts {
  /** A cluster that has the objects of the files, and nothing else. */
  readonly assumed: FactSource;
  readonly snapshot: Snapshot;
  /** The objects of all files, as they are written. */
  readonly objects: readonly JsonObject[];
  /** Those of `--cluster-objects`. */
  readonly ofCluster: readonly JsonObject[];
  readonly advice: FactAdvice;
}

/** Returns a function that gives what the files lack for one request, by the name of its namespace. */
export function unknownFactsOf(files: FileFacts): (namespace: string) => UnknownFacts {
  const { snapshot, objects, ofCluster, advice } = files;
  const isIncomplete = incompleteLists(ofCluster);
  // Only a cluster gives an object a uid, so such a Namespace has all of its labels, whichever file it is in.
  const stored = objects.filter((object) => stringAt(object, 'metadata', 'uid') !== '');
  const partlyKnown = partlyKnownNamespaces({ ...files, ofCluster: [...stored, ...ofCluster] });
  const unknownNamespace = (name: string): UnknownNamespace | undefined =>
    snapshot.namespaces?.has(name)
      ? partlyKnown.get(name)
      : { labels: [NAMESPACE_NAME], cause: missingText(namespaceGap(name), advice), isAbsent: true };

  return (namespace) => {
    const causes = new Set<string>();
    const asked = { lacksParams: false, lacksObjects: false, hasOpenList: false };
    const unknown = (need: ParamNeed | ObjectNeed): Fact<never> => {
      const message = missingText(objectGap(need), advice);
      causes.add(message);
      return { kind: 'unknown', message };
    };

    /** Without `lists`, it answers as the files do, and only notes what they lack. */
    const source = (lists?: ListAnswer): FactSource =>
      revisedFacts(files, {
        param(need, fact) {
          if (!hasNoObjects(fact)) return fact;
          asked.lacksParams = true;
          return lists ? unknown(need) : fact;
        },
        lookup(need, fact) {
          if (need.verb === 'get' && hasNoObjects(fact)) {
            asked.lacksObjects = true;
            return lists ? unknown(need) : fact;
          }
          if (!isIncomplete(need)) return fact;

          asked.hasOpenList = true;
          if (lists === 'unknown') return unknown(need);
          return lists === 'empty' ? { kind: 'found', value: [] } : fact;
        },
      });

    return { namespace: namespace === '' ? undefined : unknownNamespace(namespace), source, causes, asked };
  };
}

type ObjectsFact = Fact<readonly JsonObject[]> | undefined;

/** Each function gets the answer of the files, and returns the one that the engine gets. */
interface Revision {
  param(need: ParamNeed, fact: ObjectsFact): ObjectsFact;
  lookup(need: ObjectNeed, fact: ObjectsFact): ObjectsFact;
}

function revisedFacts({ assumed, snapshot }: FileFacts, revise: Revision): FactSource {
  return {
    images: assumed.images,
    atHand: (name) => ({
      ...(assumed.atHand?.(name) ?? NO_FACTS),
      findObjects: (need) => revise.lookup(need, assumedLookup(snapshot, need)),
    }),
    async answer(needs, request) {
      const facts = await assumed.answer(needs, request);
      const params = needs.params.flatMap((need) => {
        const fact = revise.param(need, facts.params.get(need.key));
        return fact ? [[need.key, fact] as const] : [];
      });
      return { ...facts, params: new Map(params) };
    },
  };
}

/** Returns a test for lists of which `--cluster-objects` has no object. Only such an object makes a list complete. */
function incompleteLists(ofCluster: readonly JsonObject[]): (need: ObjectNeed) => boolean {
  // `<kind> <namespace>`, with an empty namespace for a list across all of them.
  const complete = new Set(
    ofCluster.flatMap((object) =>
      ['', stringAt(object, 'metadata', 'namespace')].map((place) => `${object['kind']} ${place}`),
    ),
  );
  return ({ verb, kind, namespace = '' }) => verb === 'list' && !complete.has(`${kind} ${namespace}`);
}

/** Wraps a source. `hints` says what to supply if a policy has asked the authorizer, and no file has roles. */
export function watchingAccess(
  source: FactSource,
  advice: FactAdvice,
): { facts: FactSource; hints(): readonly string[] } {
  // Without any role among the files, the source rejects a question to the authorizer.
  let hasOpenAccessCheck = false;

  const answer: FactSource['answer'] = async (needs, request) => {
    hasOpenAccessCheck = needs.access.length > 0;
    const facts = await source.answer(needs, request);
    hasOpenAccessCheck = needs.access.some(({ key }) => facts.access.get(key)?.kind !== 'found');
    return facts;
  };
  const hint = (): string =>
    `a policy asks the authorizer: ${advice.supply} the output of ${commandOf(ACCESS_GAP)}, and ${advice.user}`;
  return { facts: { ...source, answer }, hints: () => (hasOpenAccessCheck ? [hint()] : []) };
}
