/** The shipped policies as a platform team runs them, and Pods of any size that comply with all of them. */
import { shippedDocuments } from '../../bench/shipped.ts';

/** The last of the allowed prefixes, so that a compliant image is compared with all of them. */
export const REGISTRY = 'registry.example.com/';

/** The objects in these folders of `policies/`. Each binding denies, and `image-registries` allows so many prefixes. */
export function shippedDenying(folders, prefixes = 2) {
  const teams = Array.from({ length: prefixes - 1 }, (_, index) => `harbor.example.com/team-${index}/`);
  return shippedDocuments(folders).map(({ object }) => {
    if (object.spec?.validationActions) return { ...object, spec: { ...object.spec, validationActions: ['Deny'] } };
    if (object.kind !== 'ConfigMap' || object.metadata.name !== 'image-registries') return object;
    return { ...object, data: { registries: [...teams, REGISTRY].join('\n') } };
  });
}

const times = (count, make) => Array.from({ length: count }, (_, index) => make(index));
export const imageOf = (name, digit = '0') => `${REGISTRY}shop/${name}:1.2.3@sha256:${digit.repeat(64)}`;

/** `variables` are those of all containers together. */
export function compliantTemplate(app, { containers = 1, volumes = 0, variables = 0 } = {}) {
  const probe = { httpGet: { path: '/healthz', port: 8080 } };
  return {
    metadata: {
      labels: { app, 'app.kubernetes.io/name': app, team: 'shop', owner: 'jane', 'cost-center': '1' },
      annotations: { contact: 'jane', 'prometheus.io/scrape': 'true' },
    },
    spec: {
      automountServiceAccountToken: false,
      serviceAccountName: 'web',
      nodeSelector: { 'node-pool': 'web' },
      imagePullSecrets: [{ name: 'registry' }],
      securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
      volumes: times(volumes, (index) => ({ name: `volume-${index}`, configMap: { name: `settings-${index}` } })),
      containers: times(containers, (index) => ({
        name: `part-${index}`,
        image: imageOf(`part-${index}`),
        ports: [{ containerPort: 8080 + index }],
        env: times(Math.ceil(variables / containers), (at) => ({
          name: `SHOP_CHECKOUT_SETTING_NUMBER_${at}`,
          value: `https://backend-${at}.shop.svc.cluster.local:8443/api/v2/orders`,
        })),
        volumeMounts: times(Math.min(volumes, 4), (at) => ({ name: `volume-${at}`, mountPath: `/etc/part/${at}` })),
        livenessProbe: probe,
        readinessProbe: probe,
        resources: { requests: { cpu: '100m', memory: '64Mi' }, limits: { cpu: '100m', memory: '64Mi' } },
        securityContext: {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ['ALL'] },
        },
      })),
    },
  };
}

/** The largest Pod that docs/reference/limits.md promises to admit in an outage. */
export const LARGE = { containers: 50, volumes: 100, variables: 1_000 };

const metadata = { name: 'shop', namespace: 'shop' };

/** Each host has its own certificate. */
export function compliantIngress(count) {
  const hosts = times(count, (index) => `customer-${index}.shop.example.com`);
  const backend = { service: { name: 'web', port: { number: 80 } } };
  return {
    ...{ apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata },
    spec: {
      rules: hosts.map((host) => ({ host, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } })),
      tls: hosts.map((host, index) => ({ hosts: [host], secretName: `tls-${index}` })),
    },
  };
}

/** The objects with a param of `ingress-hosts` that gives so many domains to other namespaces. */
export function withDomains(objects, count) {
  const data = Object.fromEntries(times(count, (index) => [`team-${index}.example.com`, `team-${index}`]));
  return objects.map((one) =>
    one.kind === 'ConfigMap' && one.metadata.name === 'ingress-hosts' ? { ...one, data } : one,
  );
}

/** As the provider of a cloud has it. Each twentieth rule is for the core group, which policies look into. */
export function compliantRole(count) {
  return {
    ...{ apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata: { name: 'provider' } },
    rules: times(count, (index) => ({
      apiGroups: [index % 20 === 0 ? '' : `service${index}.cloud.example.com`],
      resources: times(6, (at) => `things${index}-${at}`),
      verbs: ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete'],
    })),
  };
}
