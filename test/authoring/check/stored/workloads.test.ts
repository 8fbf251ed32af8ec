import { expect, it } from 'vitest';
import { representatives } from '#authoring/check/stored/representatives.ts';
import { workloadOf, workloadText } from '#authoring/check/stored/workloads.ts';
import { deployment, ownedBy, replica } from '../stored.ts';

const owned = (kind, name, owner, more = {}) => ({
  apiVersion: { Pod: 'v1', Job: 'batch/v1' }[kind] ?? 'apps/v1',
  kind,
  ...more,
  metadata: { name, namespace: 'shop', ...ownedBy(...owner), ...more.metadata },
});
const web = (suffix, image) => replica('shop', 'web', suffix, image);
const annotated = (suffix, key) => {
  const pod = web(suffix);
  return { ...pod, metadata: { ...pod.metadata, annotations: { [key]: suffix } } };
};
const stateful = (index) =>
  owned('Pod', `db-${index}`, ['apps/v1', 'StatefulSet', 'db'], {
    metadata: { labels: { 'apps.kubernetes.io/pod-index': `${index}` } },
    spec: {
      hostname: `db-${index}`,
      volumes: [{ persistentVolumeClaim: { claimName: `data-db-${index}` } }, { name: `kube-api-access-x2x4${index}` }],
    },
  });
const daemon = (node) =>
  owned('Pod', `agent-${node}`, ['apps/v1', 'DaemonSet', 'agent'], { spec: { affinity: { nodeAffinity: { node } } } });
const bare = (name) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: 'shop' } });
const replicaSet = (replicas) => owned('ReplicaSet', 'web-1', ['apps/v1', 'Deployment', 'web'], { spec: { replicas } });
const run = (status) =>
  owned('Job', 'backup-29873400', ['batch/v1', 'CronJob', 'backup'], {
    status: { conditions: [{ type: 'Complete', status }] },
  });

it.each([
  ['replicas of a Deployment', [web('a'), web('b')], 1],
  ['a replica with another image', [web('a'), web('b', 'app:2')], 2],
  ['replicas in two namespaces', [web('a'), replica('blog', 'web', 'a')], 2],
  ['replicas with addresses', ['a', 'b'].map((one) => annotated(one, 'cni.projectcalico.org/podIP')), 1],
  ['replicas with other annotations', ['a', 'b'].map((one) => annotated(one, 'example.com/profile')), 2],
  ['Pods of a StatefulSet', [stateful(0), stateful(1)], 1],
  ['Pods of a DaemonSet', [daemon('a'), daemon('b')], 1],
  ['Pods without a controller', [bare('a'), bare('b')], 2],
  ['a Pod that has ended', [{ ...web('a'), status: { phase: 'Succeeded' } }], 0],
  ['an old and a present ReplicaSet', [replicaSet(0), replicaSet(2)], 1],
  ['a finished and a running Job of a CronJob', [run('True'), run('False')], 1],
])('judges as few as it can of %s', (_, objects, judged) => {
  expect(objects.map(representatives()).filter(Boolean)).toHaveLength(judged);
});

it("a controller's Pod is judged without its node, and a static Pod with it", () => {
  const mirror = owned('Pod', 'etcd-a', ['v1', 'Node', 'a'], { spec: { nodeName: 'a' } });
  expect([web('a'), mirror].map(representatives()).map(({ spec }) => spec.nodeName)).toEqual([undefined, 'a']);
});

it.each([
  [web('a'), 'apps/v1 Deployment shop/web'],
  [replicaSet(1), 'apps/v1 Deployment shop/web'],
  [run('False'), 'batch/v1 CronJob shop/backup'],
  [owned('Pod', 'backup-29873400-x', ['batch/v1', 'Job', 'backup-29873400']), 'batch/v1 CronJob shop/backup'],
  [owned('Pod', 'pg-1', ['example.com/v1', 'Database', 'pg']), 'example.com/v1 Database shop/pg'],
  [owned('Deployment', 'pool', ['example.com/v1', 'Database', 'pg']), 'apps/v1 Deployment shop/pool'],
  [deployment('shop', 'web'), 'apps/v1 Deployment shop/web'],
])('object %# belongs to its workload', (object, expected) => {
  const workload = workloadOf(object);
  expect(`${workload.apiVersion} ${workloadText(workload)}`).toBe(expected);
});
