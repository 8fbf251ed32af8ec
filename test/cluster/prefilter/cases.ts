/** Sets of policies with requests to try them on, for `compareFiltered`. */
import { existsSync, readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import { manifestOf } from '#compiler/manifest';
import { parseJson, stringifyJson } from '#engine/values';
import { translate } from '#importer/translate.ts';
import { GROWING } from '../../compiler/prefilter/growing.ts';
import { compile, judgeOf, policy, rule } from '../../compiler/prefilter/judge.ts';
import { creation } from '../../conformance/pod-security.ts';
import { readCases } from '../../conformance/read-cases.ts';
import { PARAM, randomRound } from '../../fuzz/prefilter.ts';
import { requestFor } from '../../fuzz/prefilter-requests.ts';
import { boundaryOf, metersOf } from '../../fuzz/prefilter-sizes.ts';
import { BUILTIN_POLICIES, NATIVE_POLICIES } from '../../policies/native.ts';
import { shippedDocuments } from '../../support/fixtures/shipped.ts';
import { completed } from '../admission/complete-object.ts';
import { creations } from '../kyverno/lifecycle.ts';
import { POLICIES } from '../kyverno/policies.ts';

const rowsOf = (file) =>
  existsSync(file)
    ? readCases(file, (text) =>
        text
          .trim()
          .split('\n')
          .map((line) => parseJson(line)),
      )
    : [];
const times = (length, make) => Array.from({ length }, (_, index) => make(index));
const shipped = (names) => shippedDocuments(names).map(({ object }) => object);
const denying = (one) =>
  one.spec?.validationActions ? { ...one, spec: { ...one.spec, validationActions: ['Deny', 'Audit'] } } : one;

function requestOf({ object, oldObject, operation = oldObject ? 'UPDATE' : 'CREATE' }, plural) {
  const [version, group = ''] = object.apiVersion.split('/').reverse();
  const resource = plural ?? `${object.kind.toLowerCase().replace(/y$/, 'ie').replace(/s$/, 'se')}s`;
  const { namespace } = object.metadata ?? {};
  return { operation, object, oldObject, namespace, kind: object, resource: { group, version, resource } };
}

/** A file of admission vectors. Those with the same policies are one case. */
export function vectorCases(file) {
  const cases = new Map();
  for (const { id, policies, bindings, crds = [], params = [], namespaces, request } of rowsOf(file)) {
    const objects = [...policies, ...bindings, ...crds, ...params];
    const key = stringifyJson(objects);
    if (!cases.has(key)) cases.set(key, { id, objects, namespaces, requests: [] });
    cases.get(key).requests.push(request);
  }
  return [...cases.values()];
}

/** Each alone as a denial, then all together, with the objects of their tests. */
export function shippedCases() {
  const alone = BUILTIN_POLICIES.map((id) => {
    const requests = parse(readFileSync(`policies/${id}/test/tests.yaml`, 'utf8')).tests.map((test) => {
      const [object, oldObject] = [test.object, test.oldObject].map((one) => one && completed(one));
      return buildRequest({ ...test, object, oldObject, raw: true }, clusterKindsFor({}));
    });
    return { id, objects: shipped([id]).map(denying), requests };
  });
  const requests = alone.flatMap((one) => one.requests.filter((_, index) => index % 3 === 0));
  return [...alone, { id: 'all', objects: shipped(NATIVE_POLICIES), requests }];
}

/** Every `step`th Pod of the vectors, at both levels. */
export function podSecurityCases(step) {
  const requests = rowsOf('test/vectors/pod-security/pods.jsonl.gz')
    .filter((_, index) => index % step === 0)
    .map(({ pod }) => creation('pods', pod));
  return ['pod-security-baseline', 'pod-security-restricted'].map((id) => ({
    id,
    objects: shipped([id]).map(denying),
    requests,
  }));
}

function imported(documents) {
  return translate(documents.flatMap((one) => manifestOf(one).documents))
    .flatMap(({ policies }) => policies)
    .flatMap(({ policy, bindings }) => [policy, ...bindings]);
}

/** Policies of Kyverno, by their names. Objects that keep and break them are created, changed into each other, and deleted. */
export function importedCases(names) {
  return names.map((id) => {
    const [good, bad] = ['good', 'bad'].map((name) =>
      creations(name).map(([, resource, fields]) => ({
        apiVersion: resource === 'deployments' ? 'apps/v1' : 'v1',
        kind: { configmaps: 'ConfigMap', pods: 'Pod', deployments: 'Deployment' }[resource],
        ...fields,
        metadata: { ...fields.metadata, namespace: `in-${id}` },
      })),
    );
    const own = POLICIES.filter(({ metadata }) => metadata.name === id);
    const requests = [...good, ...bad]
      .filter(({ kind }) => new RegExp(`"${kind}s?["/]`, 'i').test(JSON.stringify(own)))
      .flatMap((object) => [
        { object },
        { object: { ...object, metadata: { ...object.metadata, labels: {} } }, oldObject: object },
        { object, operation: 'DELETE' },
      ]);
    return { id, objects: imported(own), requests: requests.map((one) => requestOf(one)) };
  });
}

/** A file of published policies of Kyverno and Gatekeeper, with the objects of their tests. */
export function libraryCases(file) {
  return rowsOf(file).map(({ id, documents, context = [], cases }) => ({
    id,
    objects: [...imported([...documents, ...context]), ...context],
    requests: cases
      .filter(({ object }) => object?.apiVersion && object.kind)
      .map((one) =>
        requestOf(one, context.find(({ spec }) => spec?.names?.kind === one.object.kind)?.spec.names.plural),
      ),
  }));
}

/** Those of the property test: missing fields, nulls, wrong types, DELETE, CONNECT, subresources. Widgets also come in another version. */
export function randomCases(count) {
  return times(count, (round) => {
    const { source, targets, objects } = randomRound(round);
    const requests = times(12, (index) => {
      const request = requestFor(source, source.pick(targets));
      if (request.kind.kind !== 'Widget' || index % 4 > 0) return request;
      const [object, oldObject] = [request.object, request.oldObject].map(
        (one) => one && { ...one, apiVersion: 'example.com/v3' },
      );
      return { ...request, object, oldObject, resource: { ...request.resource, version: 'v3' } };
    });
    return { id: `random ${round}`, objects: [...objects, PARAM], requests };
  });
}

/** A built-in kind whose versions have different fields: a policy for each version, and requests in both. */
export function versionCases() {
  const cpu = {
    v1: 'object.spec.targetCPUUtilizationPercentage',
    v2: 'object.spec.metrics[0].resource.target.averageUtilization',
  };
  const requests = [50, 90].flatMap((percent) =>
    Object.entries({
      v1: { targetCPUUtilizationPercentage: percent },
      v2: {
        metrics: [
          { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: percent } } },
        ],
      },
    }).map(([version, fields]) => {
      const spec = {
        maxReplicas: 3,
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
        ...fields,
      };
      return requestOf({
        object: {
          apiVersion: `autoscaling/${version}`,
          kind: 'HorizontalPodAutoscaler',
          metadata: { namespace: 'default' },
          spec,
        },
      });
    }),
  );
  return [['v1'], ['v2'], ['v1', 'v2']].flatMap((versions) =>
    ['Equivalent', 'Exact'].map((matchPolicy) => ({
      id: `${versions} ${matchPolicy}`,
      requests,
      objects: versions.flatMap((version) =>
        policy(version, `${cpu[version]} < 80`, {
          matchConstraints: {
            matchPolicy,
            resourceRules: [rule('horizontalpodautoscalers', ['autoscaling'], ['CREATE'], [version])],
          },
        }),
      ),
    })),
  );
}

/** Objects that grow by `factor` up to what the API server takes. Those named `bad` have a violation at their end. */
export function sizeCases(factor) {
  const upTo = (most) => [
    ...times(Math.ceil(Math.log(most / 8) / Math.log(factor)), (step) => Math.ceil(8 * factor ** step)),
    most,
  ];
  const container = (name, more) => ({ name, image: 'a', ...more });
  const pods = (name) =>
    [
      ...upTo(1_500).map((size) => times(size, (index) => container(`c${index}`))),
      ...upTo(20_000).map((size) => [
        container('a', { env: times(size, (index) => ({ name: `E${index}`, value: 'a' })) }),
      ]),
      ...upTo(1_400_000).map((size) => [container('a', { env: [{ name: 'TOKENS', value: 'a'.repeat(size) }] })]),
    ].map((containers) => {
      const last = container('last', { securityContext: { privileged: name === 'bad' } });
      return {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name, namespace: 'large' },
        spec: { containers: [...containers, last] },
      };
    });
  const widgets = (most, ofSize) => (name) =>
    upTo(most).map((size) => ({
      apiVersion: 'example.com/v1',
      kind: 'Widget',
      metadata: { name, namespace: 'large' },
      spec: { a: ofSize(size, name) },
    }));
  const list = (size, name) => [...times(size, String), name];
  const ofWidgets = (expression) =>
    policy('p', expression, { matchConstraints: { resourceRules: [rule('widgets', ['example.com'])] } });
  const FACT = "'trusted' in namespaceObject.metadata.labels";
  return [
    ['Pods', shipped(['pod-security-baseline', 'plain-text-secrets', 'privileged-containers']).map(denying), pods],
    ['a list', ofWidgets("object.spec.a.all(x, x != 'bad')"), widgets(300_000, list)],
    ['a list, failing open', ofWidgets(`${FACT} || object.spec.a.all(x, x != 'bad')`), widgets(300_000, list)],
    [
      'pairs, failing open',
      ofWidgets(`${FACT} || object.spec.a.all(x, x != 'bad' && object.spec.a.exists_one(y, x == y))`),
      widgets(2_000, list),
    ],
    [
      'a string, failing open',
      ofWidgets(`${FACT} || !object.spec.a.matches('(${times(60, String).join('|')}|bad)$')`),
      widgets(2_900_000, (size, name) => 'a'.repeat(size) + name),
    ],
  ].map(([id, objects, named]) => ({
    id,
    objects,
    failClosed: false,
    requests: ['good', 'bad'].flatMap(named).map((object) => requestOf({ object })),
  }));
}

/** For each row of `GROWING`, a request just below the size at which the engine says that it is sent, and one above. */
export function boundaryCases(kubernetes) {
  return GROWING.map(([id, objectsOf, requestAt, most]) => {
    const objects = objectsOf();
    const [meter] = metersOf(judgeOf(compile(objects), { kubernetes }), kubernetes, 'Fail');
    const { size } = boundaryOf(meter, requestAt, most);
    const inLarge = ({ object }) =>
      object.metadata.namespace ? { ...object, metadata: { ...object.metadata, namespace: 'large' } } : object;
    const requests = [Math.floor(size * 0.97), Math.ceil(size * 1.1)].map((one) =>
      requestOf({ object: inLarge(requestAt(one)) }),
    );
    return { id, objects, failClosed: false, requests };
  });
}
