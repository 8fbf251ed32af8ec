/** Stand-ins for the mutating webhooks of a real cluster. Each changes a Pod in place, and is idempotent. */
import { once } from 'node:events';
import { createServer } from 'node:https';
import { json } from 'node:stream/consumers';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { KEEPS_CONNECTIONS } from '../../support/keeps-connections.ts';

function inject(containers, side, container) {
  if (!containers.some(({ name }) => name === container.name)) containers[side](container);
}

/** By what they imitate: the label that selects a Pod, if one does, and the change. */
export const NEIGHBOURS = {
  /** Lays the fields of a placeholder over its own template. */
  istio: {
    label: 'mesh',
    change({ spec }) {
      inject(spec.containers, 'push', { name: 'istio-proxy', image: 'auto' });
      for (const proxy of spec.containers.filter(({ image }) => image === 'auto')) {
        const requests = { cpu: '10m', memory: '16Mi', ...proxy.resources?.requests };
        Object.assign(proxy, { image: 'istio/proxy:1', resources: { ...proxy.resources, requests } });
        proxy.securityContext = { allowPrivilegeEscalation: true, ...proxy.securityContext };
      }
    },
  },
  linkerd: { change: ({ spec }) => inject(spec.containers, 'unshift', { name: 'linkerd', image: 'linkerd:1' }) },
  kuma: {
    change({ spec }) {
      spec.initContainers ??= [];
      inject(spec.initContainers, 'push', { name: 'kuma', image: 'kuma:1', securityContext: { runAsUser: 0 } });
    },
  },
  identity: {
    label: 'identity',
    change({ spec }) {
      for (const container of spec.containers) container.env = [{ name: 'ROLE', value: 'shop' }];
    },
  },
  kueue: { label: 'queue', change: ({ spec }) => Object.assign(spec, { schedulingGates: [{ name: 'quota' }] }) },
};

export async function startNeighbours() {
  const tls = await selfSigned(['127.0.0.1'], Date.now());
  const server = createServer({ ...tls, ...KEEPS_CONNECTIONS }, async (incoming, outgoing) => {
    const { request, ...review } = await json(incoming);
    NEIGHBOURS[/\w+/.exec(incoming.url)[0]].change(request.object);

    const patch = btoa(JSON.stringify([{ op: 'replace', path: '/spec', value: request.object.spec }]));
    const response = { uid: request.uid, allowed: true, patchType: 'JSONPatch', patch };
    outgoing.setHeader('content-type', 'application/json').end(JSON.stringify({ ...review, response }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');

  return {
    /** `fields` are further ones of the webhook. */
    configuration(name, neighbour, fields = {}) {
      const { label } = NEIGHBOURS[neighbour];
      const webhook = {
        name: `${neighbour}.example.com`,
        clientConfig: { url: `https://127.0.0.1:${server.address().port}/${neighbour}`, caBundle: btoa(tls.cert) },
        rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
        objectSelector: label && { matchLabels: { [label]: 'true' } },
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
        timeoutSeconds: 30,
        ...fields,
      };
      const type = { apiVersion: 'admissionregistration.k8s.io/v1', kind: 'MutatingWebhookConfiguration' };
      return { ...type, metadata: { name }, webhooks: [webhook] };
    },
    stop: () => server.close().closeAllConnections(),
  };
}
