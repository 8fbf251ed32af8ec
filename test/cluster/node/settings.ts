/** The files and the flags of the node's programs. Relative paths begin at the node's folder. */
import { PAUSE_IMAGE } from './images.ts';
import { NODE_ADDRESS, POD_RANGE, SERVICE_RANGE } from './network.ts';

/** A test fills the node by the number of its Pods, which is the same on every machine. */
export const MAX_PODS = 8;

const CLIENT = ['--kubeconfig=kubeconfig', '--leader-elect=false', '--secure-port=0'];

export const FLAGS = {
  etcd: ['--data-dir=etcd', '--unsafe-no-fsync'],
  'kube-apiserver': [
    '--etcd-servers=http://127.0.0.1:2379',
    `--advertise-address=${NODE_ADDRESS}`,
    '--secure-port=443',
    '--tls-cert-file=tls.crt',
    '--tls-private-key-file=tls.key',
    '--service-account-issuer=https://kubernetes.default.svc',
    '--service-account-key-file=tls.crt',
    '--service-account-signing-key-file=tls.key',
    '--token-auth-file=tokens.csv',
    '--authorization-mode=RBAC',
    `--service-cluster-ip-range=${SERVICE_RANGE}`,
    '--kubelet-preferred-address-types=InternalIP',
    '--admission-control-config-file=admission.json',
    // It then calls the Pods behind a Service itself, and needs no kube-proxy.
    '--enable-aggregator-routing',
  ],
  'kube-controller-manager': [
    ...CLIENT,
    '--root-ca-file=tls.crt',
    '--controllers=deployment,replicaset,disruption,endpoint,endpointslice,garbagecollector,nodelifecycle,resourcequota,root-ca-cert-publisher,serviceaccount',
    '--node-monitor-grace-period=10m',
  ],
  'kube-scheduler': CLIENT,
};

/** As on GKE: a Pod may have one of the system's priority classes only where a quota names it. */
const LIMITED_PRIORITIES = {
  apiVersion: 'apiserver.config.k8s.io/v1',
  kind: 'ResourceQuotaConfiguration',
  limitedResources: [
    {
      resource: 'pods',
      matchScopes: [
        { scopeName: 'PriorityClass', operator: 'In', values: ['system-node-critical', 'system-cluster-critical'] },
      ],
    },
  ],
};

const KUBELET = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
  authorization: { mode: 'AlwaysAllow' },
  cgroupDriver: 'cgroupfs',
  // Each reboot counts as a crash, and the pause before a restart would double with each.
  featureGates: { KubeletCrashLoopBackOffMax: true },
  crashLoopBackOff: { maxContainerRestartPeriod: '1s' },
  failSwapOn: false,
  // How full the machine's disk is must not matter.
  evictionHard: { 'memory.available': '0%' },
  imageGCHighThresholdPercent: 100,
  localStorageCapacityIsolation: false,
  makeIPTablesUtilChains: false,
  maxPods: MAX_PODS,
  resolvConf: '',
  staticPodPath: 'static-pods',
  volumePluginDir: '/var/lib/volume-plugins',
};

const containerd = (folder, debian) => `version = 2
disabled_plugins = ${JSON.stringify(['internal.v1.opt', ...['aufs', 'btrfs', 'devmapper', 'zfs'].map((name) => `snapshotter.v1.${name}`)].map((name) => `io.containerd.${name}`))}
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${PAUSE_IMAGE}"
restrict_oom_score_adj = true
disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "${debian}/usr/lib/cni"
conf_dir = "${folder}/cni"
`;

/** Texts and JSON values, by their paths. */
export function filesOf(folder, debian, { cert, key }) {
  const ipam = { type: 'host-local', subnet: POD_RANGE, routes: [{ dst: SERVICE_RANGE, gw: NODE_ADDRESS }] };
  return {
    'tls.crt': cert,
    'tls.key': key,
    'tokens.csv': 'admin,admin,1,"system:masters"\n',
    kubeconfig: {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'node', cluster: { server: 'https://127.0.0.1', 'certificate-authority-data': btoa(cert) } }],
      users: [{ name: 'admin', user: { token: 'admin' } }],
      contexts: [{ name: 'prod', context: { cluster: 'node', user: 'admin' } }],
      'current-context': 'prod',
    },
    'admission.json': {
      apiVersion: 'apiserver.config.k8s.io/v1',
      kind: 'AdmissionConfiguration',
      plugins: [{ name: 'ResourceQuota', configuration: LIMITED_PRIORITIES }],
    },
    'kubelet.json': KUBELET,
    'containerd.toml': containerd(folder, debian),
    'cni/pods.conflist': { cniVersion: '1.0.0', name: 'pods', plugins: [{ type: 'bridge', bridge: 'pods', ipam }] },
    'static-pods/.keep': '',
  };
}
