/** Pods as people and charts write them, for tests that apply a manifest twice. */

export const APPLY_MODES = { 'client-side': [], 'server-side': ['--server-side'] };

const APP = { name: 'app', image: 'app:1' };

export const POD_SPECS = {
  plain: { containers: [APP] },
  /** It has a part of each list and map that a shipped mutation adds to. */
  full: {
    nodeSelector: { 'kubernetes.io/os': 'linux' },
    tolerations: [{ key: 'spot', operator: 'Exists' }],
    imagePullSecrets: [{ name: 'own' }],
    securityContext: { fsGroup: 1000 },
    volumes: [{ name: 'model', image: { reference: 'model:1' } }],
    initContainers: [{ name: 'setup', image: 'setup:1' }],
    containers: [
      {
        ...APP,
        resources: { requests: { cpu: '1' } },
        securityContext: { capabilities: { add: ['NET_BIND_SERVICE'] } },
      },
    ],
  },
  /** What a chart renders for values that are not set. */
  empty: {
    nodeSelector: {},
    tolerations: [],
    imagePullSecrets: [],
    securityContext: {},
    initContainers: [],
    containers: [{ ...APP, resources: {}, securityContext: {} }],
  },
  'no-drop': { containers: [{ ...APP, resources: { requests: {} }, securityContext: { capabilities: { drop: [] } } }] },
  nulls: {
    nodeSelector: null,
    tolerations: null,
    imagePullSecrets: null,
    securityContext: null,
    initContainers: null,
    containers: [{ ...APP, resources: null, securityContext: null }],
  },
};

export function podFor(namespace, name, spec, metadata = {}) {
  const annotations = { 'example.com/inject-proxy': 'true' };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace, labels: { app: 'web' }, annotations, ...metadata },
    spec,
  };
}
