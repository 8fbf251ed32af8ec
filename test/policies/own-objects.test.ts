/** What postern installs, judged by all shipped policies on `Deny`. */
import { expect, it } from 'vitest';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { assumedCluster, decideThroughPhases, simulate, submit } from '#authoring/simulate';
import { referenceOf, referenceText } from '#cluster-client';
import { viewOf } from '#engine/policy';
import { installedObjects, installedSecrets } from '#fleet/operations/installation/installation.ts';
import { namespaceObjectsFor } from '#fleet/operations/objects/objects.ts';
import { loadEngine } from '#runtime/admission';
import { scopeOf } from '#runtime/facts';
import { compile } from '../support/fixtures/manifests.ts';
import { shippedDocuments } from '../support/fixtures/shipped.ts';

const DENYING = shippedDocuments(SHIPPED_NAMES).map(({ object }) =>
  object.spec?.validationActions ? { ...object, spec: { ...object.spec, validationActions: ['Deny'] } } : object,
);
const view = viewOf(compile(DENYING, { checkTypes: false }), { cluster: 'prod', now: 0 });

it.each(['live', 'snapshot'])('with %s facts, each object is admitted in its turn', async (source) => {
  const image = `registry.example.com/postern@sha256:${'1'.repeat(64)}`;
  const installation = {
    project: { store: 'store', url: 'https://function.example', publicKeys: [], image },
    name: 'prod',
    settings: { sender: true },
    source,
    credentials: { senderKey: 'key', keys: ['key'], derivedKey: { pem: 'key' } },
    audited: [view],
    reports: 'write',
    hasPriority: true,
    hasCopy: true,
    kubernetes: '1.36',
  };
  const objects = [...installedSecrets(installation), ...installedObjects(installation, scopeOf(view))];
  const engine = loadEngine(view);
  const applied = [];
  const judge = async (object) => {
    const { kinds, snapshot } = simulate(view, applied);
    const submission = submit({ object }, kinds);
    const result = await decideThroughPhases(engine, submission.request, assumedCluster(snapshot), submission);
    return result.allowed ? 'admitted' : (result.message ?? result.outcome.verdict.status.message);
  };

  for (const object of [...namespaceObjectsFor(objects), ...objects]) {
    expect.soft(await judge(object), referenceText(referenceOf(object))).toBe('admitted');
    applied.push(object);
  }

  const role = objects.find(({ kind, metadata }) => kind === 'ClusterRole' && metadata.name === 'postern-audit');
  const rules = [{ apiGroups: ['storage.k8s.io'], resources: ['*'], verbs: ['list'] }];
  expect(await judge({ ...role, rules })).toContain('rbac-wildcards');
});
