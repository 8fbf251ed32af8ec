/** The clusters, namespaces, labels and names under which a policy's bindings and exceptions can decide differently. */
import { DRAFT_REASON } from '#authoring/check/drafts/names.ts';
import { SAMPLE_NAMESPACE } from '#authoring/simulate/samples';
import { type ExpressionQuery, queryExpressions, readPath } from '#compiler/compile';
import type { Manifest } from '#compiler/manifest';
import {
  type LabelSelector,
  type Labels,
  type MatchResources,
  NAMESPACE_NAME,
  parseSelector,
  parseSelectorText,
  type Selector,
} from '#engine/kubernetes';
import { type CompiledException, type CompiledPolicies, clusterSelectorOf, type Viewpoint } from '#engine/policy';
import { groupsOf, type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';
import { labelSamples } from './label-samples.ts';

export interface TrialSituation {
  readonly cluster: Omit<Viewpoint, 'now'>;
  /** The labels of the namespace, with its name. */
  readonly namespace: Labels;
  readonly identity: Identity;
}

/** What a workload and its Pods have, beside the fields of a test object. */
export interface Identity {
  /** The name of the workload. */
  readonly name?: string;
  /** The only kind of workloads to try. */
  readonly kind?: string;
  /** The labels and annotations of the workload itself, and those of its Pods. */
  readonly ofWorkload?: JsonObject;
  readonly ofPods?: JsonObject;
  readonly serviceAccountName?: string;
  /** The `spec` of an exception, whose containers, images and values the Pods get. */
  readonly excepted?: JsonObject;
  /** What mentions this identity, for messages: "the objectSelector of the binding `prod`". */
  readonly source?: string;
  /** The exception names objects that probably have no owner, so a workload above them is only a guess. */
  readonly isGuess?: boolean;
}

/** Nothing creates these, so an exception for one covers all that it leads to. */
const TOP_KINDS: readonly string[] = ['Deployment', 'StatefulSet', 'DaemonSet', 'CronJob'];

/**
 * Lists the situations for the only validating policy of `compiled`. Those with no identity come first, so a later
 * mismatch is due to its identity. `namespaces` are further names to try.
 */
export function situationsOf(
  compiled: CompiledPolicies,
  documents: readonly Manifest[],
  namespaces: readonly string[],
): readonly TrialSituation[] {
  const matches = compiled.validating.flatMap(({ name, matchConstraints, bindings }) => [
    { owner: `the policy \`${name}\``, ...matchConstraints },
    ...bindings.map((binding) => ({ owner: `the binding \`${binding.name}\``, ...binding.matchResources })),
  ]);
  const clusterSelectors = [
    ...compiled.validating.flatMap(({ bindings }) => bindings.map(({ clusterSelector }) => clusterSelector)),
    ...compiled.params.map(clusterSelectorOf),
  ];

  /** Each combination of the bindings' clusters and namespaces, within those of an exception. */
  const placesFor = (
    names: readonly string[],
    exception?: CompiledException,
  ): readonly Omit<TrialSituation, 'identity'>[] => {
    const clusters = labelSamples([...clusterSelectors, exception?.clusterSelector].flatMap(clusterSelectorIn));
    const selectors = matches.flatMap(({ namespaceSelector }) => selectorIn(namespaceSelector));
    const named = names.map((name) => ({ requirements: [{ key: NAMESPACE_NAME, operator: 'In', values: [name] }] }));
    const samples = labelSamples([...selectors, ...(named as readonly Selector[])])
      .map((labels) => ({ [NAMESPACE_NAME]: SAMPLE_NAMESPACE, ...labels }))
      .filter((labels) => !exception?.namespaces || names.includes(labels[NAMESPACE_NAME]));

    const cluster = exception?.clusters?.[0];
    return clusters.flatMap((labels) => samples.map((namespace) => ({ cluster: { cluster, labels }, namespace })));
  };

  const conditions = compiled.validating.flatMap(({ matchConditions }) => matchConditions);
  const identities = [
    {},
    ...matches.flatMap(selectedIdentities),
    ...conditions.flatMap(({ name, expression }) =>
      identitiesIn(expression.source).map((identity) => ({ ...identity, source: `the match condition \`${name}\`` })),
    ),
  ];
  const places = placesFor(namespaces);

  const excepted = (compiled.exceptions ?? []).flatMap((exception) => {
    const written = documents.find(({ kind, name }) => kind === 'Exception' && name === exception.name);
    const spec = objectAt(written?.object ?? {}, 'spec') ?? {};
    const names = exception.namespaces?.map(sampleName) ?? [...namespaces, ...conditionsOf(spec).flatMap(namespacesIn)];
    return crossed(exceptedIdentities(exception, spec), placesFor(names, exception));
  });
  return [...crossed(identities, places), ...excepted];
}

function crossed(
  identities: readonly Identity[],
  places: readonly Omit<TrialSituation, 'identity'>[],
): readonly TrialSituation[] {
  const distinct = groupsOf(identities, ({ source: _, ...identity }) => JSON.stringify(identity));
  return distinct.flatMap(([identity]) => places.map((place) => ({ ...place, identity })));
}

function selectorIn(selector: LabelSelector | undefined): readonly Selector[] {
  const parsed = parseSelector(selector ?? {});
  return 'error' in parsed ? [] : [parsed];
}

function clusterSelectorIn(text: string | undefined): readonly Selector[] {
  const parsed = parseSelectorText(text ?? '');
  return 'error' in parsed ? [] : [parsed];
}

/** The labels of an `objectSelector`, and the names of `resourceNames`. */
function selectedIdentities({ owner, ...match }: MatchResources & { readonly owner: string }): readonly Identity[] {
  const labelled = labelSamples(selectorIn(match.objectSelector))
    .slice(1)
    .flatMap((labels) => withMetadataAnywhere({ labels }));
  const names = [...(match.resourceRules ?? []), ...(match.excludeResourceRules ?? [])]
    .flatMap(({ resourceNames = [] }) => resourceNames)
    .flatMap(workloadNames);

  return [
    ...labelled.map((identity) => ({ ...identity, source: `the objectSelector of ${owner}` })),
    ...names.map((name) => ({ name, source: `the field resourceNames of ${owner}` })),
  ];
}

/** A workload need not have the labels of its Pods, nor they its own. */
function withMetadataAnywhere(metadata: JsonObject): readonly Identity[] {
  return [{ ofPods: metadata }, { ofWorkload: metadata }, { ofPods: metadata, ofWorkload: metadata }];
}

function exceptedIdentities({ name, objects }: CompiledException, spec: JsonObject): readonly Identity[] {
  // A draft names the workload of each object that has one. And a Job, unlike a Pod, is mostly made by people or by Helm.
  const isDraft = stringAt(spec, 'reason').startsWith(DRAFT_REASON);
  const named = objects?.flatMap(({ kind, name: pattern }): readonly Identity[] => {
    const itself = { kind, name: sampleName(pattern) };
    if (TOP_KINDS.includes(kind)) return [itself];

    const isGuess = isDraft || kind === 'Job';
    return [...(isGuess ? [itself] : []), ...workloadNames(pattern).map((workload) => ({ name: workload, isGuess }))];
  });
  const mentioned = [{}, ...conditionsOf(spec).flatMap(identitiesIn)];

  return (named ?? [{}]).flatMap((object) =>
    mentioned.map((identity) => ({ ...identity, ...object, excepted: spec, source: `the exception \`${name}\`` })),
  );
}

function conditionsOf(spec: JsonObject): readonly string[] {
  return objectsAt(spec, 'matchConditions').map((condition) => stringAt(condition, 'expression'));
}

/** A name that a pattern matches: `ci-x` for `ci-*`. */
function sampleName(pattern: string): string {
  return pattern.replaceAll('*', 'x');
}

/** The workloads that have a name, or can give it to what they create: `db` for `db-0`, `db-*` and `data-db-0`. */
function workloadNames(pattern: string): readonly string[] {
  const name = sampleName(pattern);
  const owner = name.replace(/-[^-]*$/, '');
  return [...new Set([owner, name.replace(/-$/, ''), owner.replace(/^[^-]*-/, '')])];
}

/** The strings of an expression that can be a name, or the key or value of a label. */
function literalsIn(query: ExpressionQuery): readonly string[] {
  return query.listStrings().filter((text) => /^[a-zA-Z0-9][\w./-]*$/.test(text));
}

function namespacesIn(source: string): readonly string[] {
  const query = queryExpressions([{ source }]);
  return query.selects('namespace') ? literalsIn(query) : [];
}

/** For a condition that reads names, labels or annotations: identities that have its strings there. */
function identitiesIn(source: string): readonly Identity[] {
  const query = queryExpressions([{ source }]);
  const literals = literalsIn(query);
  const paths = query.nodes.flatMap((node) => readPath(node) ?? []);
  const fields = paths.flatMap((path) => /\.(?:labels|annotations)\.(.+)/.exec(path)?.[1] ?? []);
  const keys = [...literals, ...fields];

  const withMaps = ['labels', 'annotations']
    .filter((field) => query.selects(field))
    .flatMap((field) =>
      [...literals, 'true'].map((value) => ({ [field]: Object.fromEntries(keys.map((key) => [key, value])) })),
    );
  const readsName = paths.some((path) => /(?:metadata|request)\.(?:name|generateName)$/.test(path));

  return [
    ...withMaps.flatMap(withMetadataAnywhere),
    ...(readsName ? literals.flatMap(workloadNames).map((name) => ({ name })) : []),
    ...(query.selects('serviceAccountName') ? literals.map((name) => ({ serviceAccountName: name })) : []),
  ];
}
