/** Pods that meet the Pod Security Standard `restricted`, but for some traits. */

const addVolume = (spec, name, source) => {
  if (spec.volumes.some((volume) => volume.name === name)) return;
  spec.volumes.push({ name, ...source });
  spec.containers[0].volumeMounts.push({ name, mountPath: `/${name}`, readOnly: true });
};
const contextOf = (spec) => spec.containers[0].securityContext;
const addCapability = (spec, name) => {
  const { capabilities } = contextOf(spec);
  capabilities.add = [...new Set([...(capabilities.add ?? []), name])];
};

const CHANGES = {
  hostPath: (spec) => addVolume(spec, 'logs', { hostPath: { path: '/var/log' } }),
  rootPath: (spec) => addVolume(spec, 'root', { hostPath: { path: '/' } }),
  nfs: (spec) => addVolume(spec, 'backup', { nfs: { server: 'nas', path: '/' } }),
  netAdmin: (spec) => addCapability(spec, 'NET_ADMIN'),
  sysAdmin: (spec) => addCapability(spec, 'SYS_ADMIN'),
  noDrop: (spec) => Object.assign(contextOf(spec).capabilities, { drop: [] }),
  hostPort: (spec) => Object.assign(spec.containers[0], { ports: [{ containerPort: 80, hostPort: 80 }] }),
  hostPid: (spec) => Object.assign(spec, { hostPID: true }),
  sysctl: (spec) => Object.assign(spec.securityContext, { sysctls: [{ name: 'kernel.msgmax', value: '1' }] }),
  privileged: (spec) => Object.assign(contextOf(spec), { privileged: true, allowPrivilegeEscalation: true }),
};

export const TRAITS = Object.keys(CHANGES);

export function podWith(name, traits) {
  const securityContext = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } };
  const spec = {
    securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
    containers: [{ name: 'app', image: 'example.com/app:1', securityContext, volumeMounts: [] }],
    volumes: [],
  };
  for (const trait of traits) CHANGES[trait](spec);

  return { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: 'shop' }, spec };
}
