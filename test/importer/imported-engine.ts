/** Runs what an import makes of some documents. */

import { compilePolicies } from '#compiler/compile';
import { manifestOf } from '#compiler/manifest';
import { linkNative, type Operation, parseApiVersion, roundTrip, withApiDefaults } from '#engine/kubernetes';
import { builtinNative } from '#engine/kubernetes/types/author.ts';
import { admit, loadPolicies, NO_FACTS, type Outcome, type Phase, viewOf } from '#engine/policy';
import { type JsonObject, stringAt, Work } from '#engine/values';
import { translate } from '#importer/translate.ts';
import { forTrial } from '#importer/trial.ts';
import { answerFrom, mergeFacts, readSnapshot } from '#runtime/facts';

export interface Situation {
  readonly object: JsonObject;
  readonly oldObject?: JsonObject;
  readonly operation?: Operation;
  readonly username?: string;
  readonly params?: readonly JsonObject[];
  readonly namespaceLabels?: JsonObject;
  /** Further fields of the request, such as its subresource. */
  readonly fields?: JsonObject;
}

const isIngress = ({ kind }: JsonObject): boolean => kind === 'Ingress';

/** Makes a mutation change each object for which its `posternNeedsPatch` is true, and no other. */
function askingNeedsPatch(policy) {
  const { mutations, variables = [] } = policy.spec;
  if (!mutations) return policy;

  const isNeeded = variables.some(({ name }) => name === 'posternNeedsPatch') ? 'variables.posternNeedsPatch' : 'true';
  const expression = `${isNeeded} ? [JSONPatch{op: 'add', path: '/metadata/generateName', value: 'needs-patch'}] : []`;
  return { ...policy, spec: { ...policy.spec, mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression } }] } };
}

/** Throws if anything is left out. With `asksNeedsPatch`, the mutations only show whether a prefilter would call. */
export function engineFor(
  documents: readonly JsonObject[],
  { importedAt = 0, isTrial = false, ...options } = {},
): (phase: Phase, situation: Situation) => Outcome {
  const entries = translate(
    documents.flatMap((one) => manifestOf(one).documents),
    false,
    importedAt,
  );
  for (const { refusal } of entries) if (refusal) throw refusal;
  const definitions = documents.filter(({ kind }) => kind === 'CustomResourceDefinition');
  return engineOf(isTrial ? entries.map(forTrial) : entries, { ...options, definitions });
}

/** Runs the policies of these entries of an import. */
export function engineOf(
  entries,
  { definitions = [], now = 0, kubernetes = undefined, asksNeedsPatch = false } = {},
): (phase: Phase, situation: Situation) => Outcome {
  const native = entries
    .flatMap(({ policies }) => policies)
    .flatMap(({ policy, bindings, attestors, exceptions = [] }) => [
      asksNeedsPatch ? askingNeedsPatch(policy) : policy,
      ...bindings,
      ...attestors,
      ...exceptions,
    ]);
  const sources = [...native, ...definitions].flatMap((one) => manifestOf(one).documents);
  const { compiled } = compilePolicies(sources, { kubernetes });
  const set = compiled && loadPolicies(viewOf(compiled, { now }));
  if (!set || 'error' in set) throw new Error('the policies do not load');
  return (
    phase,
    {
      object,
      oldObject = null,
      operation = oldObject ? 'UPDATE' : 'CREATE',
      username = 'jane',
      params = [],
      namespaceLabels,
      fields,
    },
  ) => {
    const [kind, namespace] = [stringAt(object, 'kind'), stringAt(object, 'metadata', 'namespace')];
    const version = { group: '', version: '', ...parseApiVersion(stringAt(object, 'apiVersion')) };
    const request = {
      uid: 'u',
      kind: { ...version, kind },
      resource: { ...version, resource: `${kind.toLowerCase().replace(/y$/, 'ie').replace(/s$/, 'se')}s` },
      name: stringAt(object, 'metadata', 'name'),
      namespace,
      operation,
      userInfo: { username, groups: ['system:authenticated'] },
      ...(operation === 'DELETE' ? { object: null, oldObject: object } : { object, oldObject }),
      options: null,
      ...fields,
    };
    const metadata = {
      name: namespace || 'default',
      labels: { ...namespaceLabels, 'kubernetes.io/metadata.name': namespace },
    };
    const cluster = readSnapshot({
      facts: 1,
      namespaces: [{ apiVersion: 'v1', kind: 'Namespace', metadata }],
      params: {
        'v1/ConfigMap': params.filter((one) => !isIngress(one)),
        'networking.k8s.io/v1/Ingress': params.filter(isIngress),
      },
    });
    for (let facts = NO_FACTS, round = 0; round < 5; round++) {
      const answer = admit(set, phase, request, facts, new Work(1e8));
      if (answer.kind === 'outcome') return answer;
      if (answer.kind !== 'needs') throw new Error(JSON.stringify(answer));
      facts = mergeFacts(facts, answerFrom(cluster, answer));
    }
    throw new Error('a fact is missing');
  };
}

const TYPES = linkNative(builtinNative());

/** A built-in object as the API server holds it: decoded, and with defaults. */
export function normalised(object: JsonObject): JsonObject {
  const kind = { apiVersion: stringAt(object, 'apiVersion'), kind: stringAt(object, 'kind') };
  const read = roundTrip(TYPES, kind, object, 'decode');
  if ('error' in read) throw new Error(read.error);
  return withApiDefaults(TYPES, kind, read.object);
}
