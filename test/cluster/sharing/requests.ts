/** One object of each resource under each of its names, and the requests for it. */
import type { Client } from '../../compiler/webhook/api-client.ts';
import { FAMILIES } from './policy-sets.ts';

const target = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
const claim = (request: object) => ({
  kind: 'ResourceClaim',
  spec: { devices: { requests: [{ name: 'gpu', ...request }] } },
});
const event = { kind: 'Event', eventTime: '2026-01-01T00:00:00.000000Z', type: 'Normal', reason: 'r', action: 'a' };

function bodyOf(apiVersion: string, resource: string, namespace: string): object {
  const about = { kind: 'Pod', name: 'web', namespace };
  const device = { deviceClassName: 'small' };
  if (resource === 'resourceclaims') return claim(apiVersion.endsWith('beta1') ? device : { exactly: device });
  if (resource === 'widgets') return { kind: 'Widget' };
  if (resource !== 'events')
    return { kind: 'HorizontalPodAutoscaler', spec: { scaleTargetRef: target, maxReplicas: 2 } };
  return apiVersion === 'v1'
    ? { ...event, involvedObject: about, reportingComponent: 'a/b', reportingInstance: 'i' }
    : { ...event, regarding: about, reportingController: 'a/b', reportingInstance: 'i' };
}

const NAMES = Object.values(FAMILIES).flatMap(({ groups, resource, versions }) =>
  groups.flatMap((group) =>
    versions.map((version) => ({ resource, apiVersion: group ? `${group}/${version}` : version })),
  ),
);

export const REQUESTS = NAMES.flatMap((name) =>
  ['create', 'update', ...(name.resource === 'events' ? [] : ['status'])].map((verb) => ({ ...name, verb })),
);
export type Request = (typeof REQUESTS)[number];

function pathOf({ apiVersion, resource }: (typeof NAMES)[number], namespace: string): string {
  return `${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/namespaces/${namespace}/${resource}`;
}

function objectOf({ apiVersion, resource }: (typeof NAMES)[number], namespace: string, name: string): object {
  return { apiVersion, metadata: { name, annotations: { a: 'b' } }, ...bodyOf(apiVersion, resource, namespace) };
}

export function defineWidgets(client: Client): Promise<void> {
  const schema = { openAPIV3Schema: { type: 'object', properties: { status: { type: 'object' } } } };
  const versions = FAMILIES.widgets.versions.map((name) => ({
    ...{ name, served: true, storage: name === 'v1' },
    ...{ schema, subresources: { status: {} } },
  }));
  return client.create('apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: 'widgets.example.com' },
    spec: { group: 'example.com', scope: 'Namespaced', names: { plural: 'widgets', kind: 'Widget' }, versions },
  });
}

export async function fillNamespace(client: Client, namespace: string): Promise<void> {
  await client.create('api/v1/namespaces', { metadata: { name: namespace } });
  for (const name of NAMES.filter((one) => one === NAMES.find(({ resource }) => resource === one.resource)))
    await client.create(pathOf(name, namespace), objectOf(name, namespace, 'stored'));
}

/** A dry run. */
export function send(client: Client, request: Request, namespace: string): ReturnType<Client['send']> {
  const path = pathOf(request, namespace);
  if (request.verb === 'create') return client.send('POST', `${path}?dryRun=All`, objectOf(request, namespace, 'new'));
  return client.send('PATCH', `${path}/stored${request.verb === 'status' ? '/status' : ''}?dryRun=All`, {});
}
