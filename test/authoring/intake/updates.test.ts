/** `check --old` and `test` give a policy the update that the API server would. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { judgeFor } from '#authoring/check';
import { createIntake } from '#authoring/intake';
import { clusterKindsFor, submit } from '#authoring/simulate';
import { compile, policy } from '../../support/fixtures/manifests.ts';

const text = gunzipSync(readFileSync(new URL('../../vectors/intake/updates.jsonl.gz', import.meta.url))).toString();
const rows = text
  .trimEnd()
  .split('\n')
  .map((line) => JSON.parse(line));

function validatedFor(test, definition) {
  const definitions = definition ? [definition] : [];
  const intake = createIntake('1.36', { definitions, hasServiceAccounts: false });
  const { request, prepare } = submit(test, { ...clusterKindsFor({}, definitions), intake });
  return { object: prepare?.(request.object) ?? request.object, oldObject: request.oldObject };
}

/** Without what postern makes up: the uid, and a node port or an address that the old object did not have. */
function comparable(object, oldObject) {
  const { uid: _, ...metadata } = object.metadata;
  if (object.kind !== 'Service') return { ...object, metadata };

  const isNew = (key, value) =>
    /nodePort|clusterIP/i.test(key) && !JSON.stringify(oldObject.spec).includes(`"${key}":${JSON.stringify(value)}`);
  const spec = JSON.parse(JSON.stringify(object.spec, (key, value) => (isNew(key, value) ? 'new' : value)));
  return { ...object, metadata, spec };
}

describe('the recorded updates', () => {
  it('raise and keep generations, in many kinds and subresources', () => {
    const raised = rows.filter(
      ({ validated, oldObject }) => validated.metadata.generation > oldObject.metadata.generation,
    );

    expect(raised.length).toBeGreaterThan(80);
    expect(new Set(rows.map(({ object }) => object.kind)).size).toBeGreaterThan(28);
    expect(new Set(rows.map(({ subResource }) => subResource))).toEqual(new Set(['', 'status', 'ephemeralcontainers']));
  });

  it.each([...new Set(rows.map(({ object }) => object.kind))])(
    'of a %s reach validations as in the API server',
    (kind) => {
      for (const { id, definition, subResource, oldObject, object, validated } of rows.filter(
        (row) => row.object.kind === kind,
      )) {
        // For a subresource, a test's object stays as it is written. So it must have only the changes that count.
        const sent = subResource ? validated : object;
        const { generation: _, ...metadata } = sent.metadata;
        const found = validatedFor({ oldObject, object: { ...sent, metadata }, subResource }, definition);

        expect(comparable(found.object, oldObject), id).toEqual(comparable(validated, oldObject));
        expect(comparable(found.oldObject, oldObject), id).toEqual(comparable(oldObject, oldObject));
        expect(found.object.metadata.uid).toBe(found.oldObject.metadata.uid);
      }
    },
  );
});

it("a Job's manifest that is applied again keeps the selector that the API server has generated", () => {
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'a', image: 'a:1' }] } };
  const job = { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'a', namespace: 'shop' }, spec: { template } };
  const { oldObject, object } = validatedFor({ oldObject: job, object: job });

  expect(Object.keys(oldObject.spec.selector.matchLabels)).toEqual(['batch.kubernetes.io/controller-uid']);
  expect(object.spec.selector).toEqual(oldObject.spec.selector);
});

it('so does the manifest of a Job whose selector has the label from before Kubernetes 1.27', () => {
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'a', image: 'a:1' }] } };
  const job = { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'a', namespace: 'shop' }, spec: { template } };
  const labels = { 'controller-uid': 'one' };
  const stored = {
    ...job,
    metadata: { ...job.metadata, uid: 'one', resourceVersion: '7', creationTimestamp: '2023-01-01T00:00:00Z' },
    spec: { selector: { matchLabels: labels }, template: { ...template, metadata: { labels } } },
  };

  const { oldObject, object } = validatedFor({ oldObject: stored, object: job });

  expect(oldObject.spec.selector.matchLabels).toMatchObject(labels);
  expect(object.spec.selector).toEqual(oldObject.spec.selector);
});

const { definition: POOLS } = rows.find(({ object }) => object.kind === 'Pool');
const pool = (size, metadata = {}) => ({
  apiVersion: 'example.com/v1',
  kind: 'Pool',
  metadata: { name: 'a', namespace: 'shop', ...metadata },
  spec: { size },
});

it.each(
  [
    [undefined, undefined, 9, [1, 2]],
    [undefined, undefined, 3, [1, 1]],
    [3, undefined, 9, [3, 4]],
    [3, 4, 9, [3, 4]],
    [3, 3, 9, [3, 3]],
    [3, 7, 3, [3, 7]],
  ].flatMap((row) => [POOLS, undefined].map((definition) => [...row, definition])),
)(
  'a test that states the generations %s and %s, and the size %d after 3, has %j',
  (before, after, size, expected, definition) => {
    const stating = (generation) => (generation ? { generation } : {});
    const { oldObject, object } = validatedFor(
      { oldObject: pool(3, stating(before)), object: pool(size, stating(after)) },
      definition,
    );

    expect([oldObject.metadata.generation, object.metadata.generation]).toEqual(expected);
  },
);

it.each([
  ['a manifest', { manifest: pool(3) }, pool(9), 'denied'],
  ['a manifest, with only a new label', { manifest: pool(3) }, pool(3, { labels: { team: 'shop' } }), 'allowed'],
  ['a stored object', { stored: pool(3, { uid: 'u', generation: 5 }) }, pool(9), 'denied'],
  [
    'a stored object, by a manifest that has its generation',
    { stored: pool(3, { uid: 'u', generation: 5 }) },
    pool(9, { generation: 5 }),
    'denied',
  ],
])('`check` raises the generation in an update of %s', async (_, previous, object, result) => {
  const resourceRules = [
    { apiGroups: ['example.com'], apiVersions: ['v1'], operations: ['UPDATE'], resources: ['pools'] },
  ];
  const same = policy('same', 'object.metadata.generation == oldObject.metadata.generation', {
    spec: { matchConstraints: { resourceRules } },
  });
  const judge = judgeFor({ compiled: compile([same, POOLS]), objects: [POOLS] }, () => {});

  expect((await judge({ object, previous })).result).toBe(result);
});
