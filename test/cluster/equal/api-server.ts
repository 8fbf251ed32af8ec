/** An API server for the stories: self-managed, or like that of EKS, with the provider's authorizer after RBAC. */
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { inject } from 'vitest';
import { startCluster } from '../harness/cluster.ts';
import { kubernetesVersion } from '../harness/programs.ts';
import { listOf } from '../harness/project.ts';
import { createAuditLog } from './audit-log.ts';
import { movableClient } from './control-plane.ts';
import { definitionOf, VERB } from './policies.ts';
import { USERS } from './story.ts';

const RBAC = 'rbac.authorization.k8s.io';

const role = (name, verbs) => ({
  apiVersion: `${RBAC}/v1`,
  kind: 'ClusterRole',
  metadata: { name },
  rules: [{ apiGroups: ['*'], resources: ['*'], verbs }],
});

const FIRST_OBJECTS = [
  definitionOf('Limit'),
  role(VERB, [VERB]),
  role('writer', ['create', 'update', 'patch', 'delete']),
  {
    apiVersion: `${RBAC}/v1`,
    kind: 'ClusterRoleBinding',
    metadata: { name: 'writer' },
    roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: 'writer' },
    subjects: USERS.map((name) => ({ kind: 'User', name })),
  },
];

/** Resolves to the flags of a managed API server. Its webhook authorizer grants a right that no role gives. */
export async function startProvider(folder, onEnd) {
  const authorizer = createServer(async (request, response) => {
    const review = await json(request);
    const allowed = review.spec.user === USERS.at(-1) && review.spec.resourceAttributes?.verb === VERB;
    response.setHeader('content-type', 'application/json').end(JSON.stringify({ ...review, status: { allowed } }));
  });
  authorizer.keepAliveTimeout = 0;
  await once(authorizer.listen(0, '127.0.0.1'), 'listening');
  onEnd(() => authorizer.close().closeAllConnections());

  const file = join(folder, 'authorizer.json');
  const kubeconfig = {
    clusters: [{ name: 'iam', cluster: { server: `http://127.0.0.1:${authorizer.address().port}` } }],
    contexts: [{ name: 'iam', context: { cluster: 'iam' } }],
    'current-context': 'iam',
  };
  await writeFile(file, JSON.stringify(kubeconfig));

  return {
    version: `${await kubernetesVersion()}-eks-0`,
    'authorization-mode': 'RBAC,Webhook',
    'authorization-webhook-config-file': file,
    'authorization-webhook-version': 'v1',
  };
}

export async function startApiServer(flags, onEnd) {
  const { auditOf, ...audit } = await createAuditLog(onEnd);
  const server = await startCluster(inject('programs'), { ...flags, ...audit.flags });
  const api = movableClient(server.url);
  onEnd(server.stop);
  onEnd(api.close);

  await server.kubectl(['create', '-f', '-'], listOf(FIRST_OBJECTS));
  return { ...server, api: { ...api, auditOf } };
}
