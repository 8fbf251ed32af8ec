/**
 * What the API server's own admission plugins add to a new object before the mutating policies see it.
 *
 * API server: plugin/pkg/admission. Those that read other objects are in `cluster-defaults.ts`.
 */
import { editAt, editItems, isObject, type Json, type JsonObject, listAt, own, stringAt } from '#engine/values';

const PLUGINS: Readonly<Record<string, (object: JsonObject) => JsonObject>> = {
  'v1/Node': (node) => editAt(node, ['spec'], addTaint),
  'v1/PersistentVolume': protect('kubernetes.io/pv-protection'),
  'v1/PersistentVolumeClaim': protect('kubernetes.io/pvc-protection'),
  'storage.k8s.io/v1/VolumeAttributesClass': protect('kubernetes.io/vac-protection'),
  'v1/Pod': (pod) => editAt(pod, ['spec'], (spec) => addTolerations(addPriority(spec))),
};

/** `name` is `<apiVersion>/<kind>`. */
export function withPluginChanges(name: string, object: JsonObject): JsonObject {
  return PLUGINS[name]?.(object) ?? object;
}

const TOKEN_PATH = '/var/run/secrets/kubernetes.io/serviceaccount';
const TOKEN_VOLUME = 'kube-api-access-';

/** ServiceAccount: the name of the account, its pull secrets, and the volume with its token. */
export function withServiceAccount(pod: JsonObject, suffix: string, account: JsonObject = {}): JsonObject {
  if (stringAt(pod, 'metadata', 'annotations', 'kubernetes.io/config.mirror') !== '') return pod;
  return editAt(pod, ['spec'], (given) => {
    const name = stringAt(given, 'serviceAccountName') || 'default';
    const imagePullSecrets = own(given, 'imagePullSecrets') ?? own(account, 'imagePullSecrets');
    const spec = {
      ...given,
      serviceAccountName: name,
      serviceAccount: name,
      ...(imagePullSecrets ? { imagePullSecrets } : {}),
    };
    const isMounted = own(given, 'automountServiceAccountToken') ?? own(account, 'automountServiceAccountToken');
    return isMounted === false ? spec : mountToken(spec, suffix);
  });
}

function mountToken(spec: JsonObject, suffix: string): JsonObject {
  const volumes = listAt(spec, 'volumes');
  const known = volumes.map((volume) => stringAt(volume, 'name')).find((name) => name.startsWith(TOKEN_VOLUME));
  const name = known ?? `${TOKEN_VOLUME}${suffix}`;
  const mount = (container: JsonObject): JsonObject => {
    const mounts = listAt(container, 'volumeMounts');
    if (mounts.some((one) => stringAt(one, 'mountPath') === TOKEN_PATH)) return container;
    return { ...container, volumeMounts: [...mounts, { name, readOnly: true, mountPath: TOKEN_PATH }] };
  };
  const mounted = editItems(editItems(spec, 'containers', mount), 'initContainers', mount);
  if (known !== undefined || mounted === spec) return mounted;
  const sources = [
    { serviceAccountToken: { path: 'token', expirationSeconds: 3607 } },
    { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
    {
      downwardAPI: { items: [{ path: 'namespace', fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' } }] },
    },
  ];
  return { ...mounted, volumes: [...volumes, { name, projected: { sources, defaultMode: 420 } }] };
}

/** StorageObjectInUseProtection. */
function protect(finalizer: string): (object: JsonObject) => JsonObject {
  return (object) =>
    editAt(object, ['metadata'], (metadata) => {
      const finalizers = listAt(metadata, 'finalizers');
      return finalizers.includes(finalizer) ? metadata : { ...metadata, finalizers: [...finalizers, finalizer] };
    });
}

const NOT_READY = 'node.kubernetes.io/not-ready';

/** TaintNodesByCondition. */
function addTaint(spec: JsonObject): JsonObject {
  const taints = listAt(spec, 'taints');
  const isSame = (taint: Json): boolean =>
    stringAt(taint, 'key') === NOT_READY && stringAt(taint, 'effect') === 'NoSchedule';
  return taints.some(isSame) ? spec : { ...spec, taints: [...taints, { key: NOT_READY, effect: 'NoSchedule' }] };
}

/** The classes that every cluster has. */
const PRIORITIES: Readonly<Record<string, number>> = {
  'system-cluster-critical': 2_000_000_000,
  'system-node-critical': 2_000_001_000,
};

/** Priority. A class that only the cluster knows gets the priority 0. */
function addPriority(spec: JsonObject): JsonObject {
  return {
    preemptionPolicy: 'PreemptLowerPriority',
    priority: PRIORITIES[stringAt(spec, 'priorityClassName')] ?? 0,
    ...spec,
  };
}

/** DefaultTolerationSeconds. */
function addTolerations(spec: JsonObject): JsonObject {
  const tolerations = listAt(spec, 'tolerations');
  const added = [NOT_READY, 'node.kubernetes.io/unreachable'].filter(
    (key) => !tolerations.some((one) => tolerates(one, key)),
  );
  if (added.length === 0) return spec;
  const items = added.map((key) => ({ key, operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 300 }));
  return { ...spec, tolerations: [...tolerations, ...items] };
}

function tolerates(toleration: Json, key: string): boolean {
  if (!isObject(toleration)) return false;
  return ['', key].includes(stringAt(toleration, 'key')) && ['', 'NoExecute'].includes(stringAt(toleration, 'effect'));
}
