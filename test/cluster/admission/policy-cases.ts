/**
 * Policies with objects to try them on: those that ship with postern, and published ones from the vectors. All of them can be in
 * one cluster at the same time: each sees only the objects that have its label.
 */

import { existsSync, readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { parse, parseAllDocuments } from 'yaml';
import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import type { AdmissionRequest } from '#engine/kubernetes';
import { isObject, type JsonObject, objectAt, stringAt } from '#engine/values';
import { BUILTIN_POLICIES } from '../../policies/native.ts';
import { outsideVectors } from '../../support/outside-vectors.ts';
import { completed } from './complete-object.ts';

export interface PolicyCase {
  readonly id: string;
  /** Policies of a bundle have their webhook configurations together. */
  readonly bundle: string;
  /** The policy and its bindings. */
  readonly policies: readonly JsonObject[];
  readonly params: readonly JsonObject[];
  /** Whether params are compiled into the bundle. Otherwise they are read from the cluster. */
  readonly hasCompiledParams: boolean;
  /** CustomResourceDefinitions of the objects and params. */
  readonly definitions: readonly JsonObject[];
  readonly namespaces: readonly JsonObject[];
  /** Requests with the objects, users and namespaces that the policy is for. */
  readonly requests: readonly AdmissionRequest[];
}

/** The labels of the objects that the policy is for. */
export function labelsFor({ id, bundle }: PolicyCase): JsonObject {
  return { case: id, bundle };
}

/** So many published policies are in a bundle. */
const TOGETHER = 10;
const API = 'admissionregistration.k8s.io/v1';
const SHIPPED = new URL('../../../policies/', import.meta.url);
const VECTORS = outsideVectors('admission/corpus.jsonl.gz');

/** The policies of `policies/`, with the objects of their own tests. */
export function shippedCases(): readonly PolicyCase[] {
  return BUILTIN_POLICIES.map((name) => {
    const text = (file: string): string => {
      const path = new URL(`${name}/${file}`, SHIPPED);
      return existsSync(path) ? readFileSync(path, 'utf8') : '';
    };
    const read = (file: string): readonly JsonObject[] => parseAllDocuments(text(file)).map((one) => one.toJS());
    const { tests }: { readonly tests: readonly JsonObject[] } = parse(text('test/tests.yaml'));
    return isolated({
      id: name,
      bundle: 'shipped',
      policies: ['policy.yaml', text('deny.yaml.off') === '' ? 'binding.yaml' : 'deny.yaml.off'].flatMap(read),
      params: read('params.yaml'),
      hasCompiledParams: true,
      definitions: [],
      namespaces: [],
      requests: tests.map((test) => {
        const { object, oldObject, ...request } = buildRequest({ ...test, raw: true }, clusterKindsFor({}));
        return {
          ...request,
          object: object ? completed(object) : null,
          oldObject: oldObject ? completed(oldObject) : null,
        };
      }),
    });
  });
}

/** A mutation adds a container, and the next one reads the defaults that it has by then. */
export function defaultsCase(): PolicyCase {
  const policies = parseAllDocuments(`
apiVersion: ${API}
kind: MutatingAdmissionPolicy
metadata: {name: reads-defaults}
spec:
  matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}
  reinvocationPolicy: Never
  mutations:
  - patchType: JSONPatch
    jsonPatch:
      expression: >-
        [JSONPatch{op: "add", path: "/spec/containers/-", value:
          Object.spec.containers{name: "added", image: "proxy:latest", ports: [Object.spec.containers.ports{containerPort: 80}]}}]
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >-
        Object{metadata: Object.metadata{annotations: {
          "seen": object.spec.containers.filter(c, c.name == "added")
            .map(c, c.?imagePullPolicy.orValue("none") + " " + c.?terminationMessagePath.orValue("none") + " " + c.ports[0].?protocol.orValue("none"))
            .join(",")}}}
---
apiVersion: ${API}
kind: MutatingAdmissionPolicyBinding
metadata: {name: reads-defaults}
spec: {policyName: reads-defaults}
`).map((one) => one.toJS());
  const object = completed({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' } });
  return isolated({
    id: 'defaults',
    bundle: 'defaults',
    policies,
    params: [],
    hasCompiledParams: true,
    definitions: [],
    namespaces: [],
    requests: [buildRequest({ object, raw: true }, clusterKindsFor({}))],
  });
}

interface Vector {
  readonly policies: readonly JsonObject[];
  readonly bindings: readonly JsonObject[];
  readonly params?: readonly JsonObject[];
  readonly crds?: readonly JsonObject[];
  readonly namespaces: readonly JsonObject[];
  readonly request: AdmissionRequest;
}

/** The policies of the vectors, each once. None without `POSTERN_TEST_VECTORS`. */
export function publishedCases(): readonly PolicyCase[] {
  if (!VECTORS) return [];
  const lines = gunzipSync(readFileSync(VECTORS)).toString().trim().split('\n');
  const vectors = lines.map((line): Vector => JSON.parse(line));
  const definitions = new Map(
    vectors.flatMap(({ crds = [] }) => crds.map((one) => [stringAt(one, 'metadata', 'name'), approved(one)])),
  );
  const byPolicy = new Map<string, Vector[]>();
  for (const vector of vectors) {
    const key = JSON.stringify(vector.policies.map(({ spec }) => spec));
    byPolicy.set(key, [...(byPolicy.get(key) ?? []), vector]);
  }
  return [...byPolicy.values()].map((rows, index) => {
    const [{ policies, bindings, params = [] }] = rows as [Vector];
    const kinds = [
      ...policies.map((policy) => stringAt(policy, 'spec', 'paramKind', 'kind')),
      ...params.map((param) => stringAt(param, 'kind')),
      ...rows.map(({ request }) => request.kind.kind),
    ];
    return isolated({
      id: `p${index}`,
      bundle: `published-${Math.floor(index / TOGETHER)}`,
      policies: [...policies, ...bindings].map((one) => ({ ...one, apiVersion: API })),
      params,
      hasCompiledParams: false,
      definitions: [...definitions.values()].filter((one) => kinds.includes(stringAt(one, 'spec', 'names', 'kind'))),
      namespaces: rows.flatMap(({ namespaces }) => namespaces),
      requests: rows.map(({ request }) => request),
    });
  });
}

/** Groups of Kubernetes can only be defined with this annotation. */
function approved(definition: JsonObject): JsonObject {
  const annotations = { 'api-approved.kubernetes.io': 'unapproved, for a test' };
  return { ...definition, metadata: { ...objectAt(definition, 'metadata'), annotations } };
}

/**
 * Policies of both kinds that show whether policies are in use: one warns, the other sets the annotation `marked`. Further ones have
 * the kinds of params that are defined for the cases. The API server refuses their requests until it knows these kinds.
 */
export function markerCase(cases: readonly PolicyCase[]): PolicyCase {
  const definitions = [...new Set(cases.flatMap((one) => one.definitions))];
  const defined = definitions.flatMap(kindsIn);
  const paramKinds = new Map(
    cases
      .flatMap(({ policies }) => policies.flatMap((policy) => objectAt(policy, 'spec', 'paramKind') ?? []))
      .map((paramKind) => [`${stringAt(paramKind, 'apiVersion')} ${stringAt(paramKind, 'kind')}`, paramKind] as const)
      .filter(([name]) => defined.includes(name)),
  );
  const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }];
  const expression = "Object{metadata: Object.metadata{annotations: {'marked': 'true'}}}";
  const mutations = [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }];
  const policies = [undefined, ...paramKinds.values()].flatMap((paramKind, index) => {
    const policyName = `marker-${index}`;
    const policy = { matchConstraints: { resourceRules }, ...(paramKind ? { paramKind } : {}) };
    const paramRef = { selector: {}, parameterNotFoundAction: 'Allow' };
    const binding = { policyName, ...(paramKind ? { paramRef } : {}) };
    const specs = {
      ValidatingAdmissionPolicy: { ...policy, validations: [{ expression: 'false' }] },
      ValidatingAdmissionPolicyBinding: { ...binding, validationActions: ['Warn'] },
      MutatingAdmissionPolicy: { ...policy, reinvocationPolicy: 'Never', mutations },
      MutatingAdmissionPolicyBinding: binding,
    };
    return Object.entries(specs).map(([kind, spec]) => ({
      apiVersion: API,
      kind,
      metadata: { name: policyName },
      spec,
    }));
  });
  return isolated({
    id: 'marker',
    bundle: 'marker',
    policies,
    params: [],
    hasCompiledParams: false,
    definitions,
    namespaces: [],
    requests: [],
  });
}

/** The kinds of a definition: `example.com/v1 Widget`. */
function kindsIn(definition: JsonObject): readonly string[] {
  const { group, names, versions } = definition['spec'] as {
    readonly group: string;
    readonly names: { readonly kind: string };
    readonly versions: readonly { readonly name: string }[];
  };
  return versions.map(({ name }) => `${group}/${name} ${names.kind}`);
}

/**
 * Gives policies, bindings and params names of their own, and lets the bindings see only what has the label of the case. Policies
 * and bindings have the label `of`.
 */
function isolated(one: PolicyCase): PolicyCase {
  const renamed = (object: JsonObject, ...path: readonly string[]): string => `${stringAt(object, ...path)}-${one.id}`;
  const selecting = (selector: JsonObject = {}): JsonObject => ({
    ...selector,
    matchLabels: { ...objectAt(selector, 'matchLabels'), case: one.id },
  });
  const limited = (spec: JsonObject): JsonObject => {
    // the webhook configuration can have this selector once for all its policies
    const selector = objectAt(spec, 'matchConstraints', 'objectSelector');
    const matchLabels = { ...objectAt(selector ?? {}, 'matchLabels'), bundle: one.bundle };
    return {
      ...spec,
      matchConstraints: { ...objectAt(spec, 'matchConstraints'), objectSelector: { ...selector, matchLabels } },
    };
  };
  const bound = (spec: JsonObject): JsonObject => {
    const { matchResources = {}, paramRef, ...rest } = spec;
    const objectSelector = selecting(objectAt(spec, 'matchResources', 'objectSelector'));
    const param = isObject(paramRef) ? paramRef : undefined;
    const own =
      param &&
      (param['selector'] ? { selector: selecting(objectAt(param, 'selector')) } : { name: renamed(param, 'name') });
    return {
      ...rest,
      policyName: renamed(spec, 'policyName'),
      matchResources: { ...(matchResources as JsonObject), objectSelector },
      ...(param ? { paramRef: { ...param, ...own } } : {}),
    };
  };
  return {
    ...one,
    policies: one.policies.map((document) => {
      const spec = objectAt(document, 'spec') ?? {};
      const metadata = { name: renamed(document, 'metadata', 'name'), labels: { of: one.id } };
      return { ...document, metadata, spec: 'policyName' in spec ? bound(spec) : limited(spec) };
    }),
    params: one.params.map((param) => {
      const labels = { ...objectAt(param, 'metadata', 'labels'), case: one.id };
      return {
        ...param,
        metadata: { ...objectAt(param, 'metadata'), name: renamed(param, 'metadata', 'name'), labels },
      };
    }),
  };
}
