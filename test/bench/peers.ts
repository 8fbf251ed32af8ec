/** Other webhooks for admission to compare with. Of each runs only what answers reviews: no leader, no reports, no audit. */
import type { Manifest } from '#compiler/manifest';
import type { ModuleProgram } from '../cluster/harness/programs.ts';

export interface Peer extends ModuleProgram {
  /** For people, with its version. */
  readonly name: string;
  /** The folder of its module that has its custom resource definitions. */
  readonly definitions: string;
  /** Besides those for the kubeconfig and the port. It runs in the folder that has `tls.crt` and `tls.key`. */
  readonly flags: Readonly<Record<string, string>>;
  /** The name of the flag for the port that it listens on. */
  readonly portFlag: string;
  readonly env: Readonly<Record<string, string>>;
  /** What it reads when it starts. The certificate and the key are those that it serves with, in base64. */
  objects(certificate: string, key: string): readonly object[];
  /** Its own objects for a ValidatingAdmissionPolicy, each with the path where it is created. */
  convert(policy: Pick<Manifest, 'name' | 'object'>): readonly (readonly [path: string, object: object])[];
  /** The path for reviews by these policies. */
  reviews(policies: readonly string[]): string;
  /** The same two for MutatingAdmissionPolicies, if it runs their CEL. */
  readonly mutating?: Pick<Peer, 'convert' | 'reviews'>;
}

/** The one policy of a benchmark that denies. All others only warn. */
export const DENYING = 'no-debug-label';

export const PEERS: readonly Peer[] = [
  {
    name: 'Kyverno 1.19.1',
    module: 'github.com/kyverno/kyverno@v1.19.1',
    path: './cmd/kyverno',
    program: 'kyverno-1.19.1',
    definitions: 'config/crds',
    flags: {
      webhookServerHost: '127.0.0.1',
      caSecretName: 'tls',
      tlsSecretName: 'tls',
      admissionReports: 'false',
      omitEvents: 'PolicyViolation,PolicyApplied,PolicyError,PolicySkipped',
      disableMetrics: 'true',
      controllerRuntimeMetricsAddress: '0',
    },
    portFlag: 'webhookServerPort',
    env: {
      KYVERNO_NAMESPACE: 'kyverno',
      KYVERNO_SERVICEACCOUNT_NAME: 'kyverno',
      KYVERNO_DEPLOYMENT: 'kyverno',
      KYVERNO_POD_NAME: 'kyverno',
      INIT_CONFIG: 'config',
      METRICS_CONFIG: 'config',
    },
    objects: (certificate, key) => [
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'kyverno' } },
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'config', namespace: 'kyverno' } },
      {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { name: 'tls', namespace: 'kyverno' },
        type: 'kubernetes.io/tls',
        data: { 'tls.crt': certificate, 'tls.key': key },
      },
      // The replica that leads would write webhook configurations of its own, which stay while others are measured.
      {
        apiVersion: 'coordination.k8s.io/v1',
        kind: 'Lease',
        metadata: { name: 'kyverno', namespace: 'kyverno' },
        spec: { holderIdentity: 'another', leaseDurationSeconds: 86_400 },
      },
    ],
    convert: ({ name, object }) => [
      [
        'apis/policies.kyverno.io/v1/validatingpolicies',
        {
          apiVersion: 'policies.kyverno.io/v1',
          kind: 'ValidatingPolicy',
          metadata: { name },
          spec: {
            ...(object['spec'] as object),
            validationActions: [name === DENYING ? 'Deny' : 'Warn'],
            // no further policies for workloads: the rules name them already
            autogen: { podControllers: { controllers: [] } },
          },
        },
      ],
    ],
    reviews: (policies) => `/vpol/${policies.join('/')}`,
    mutating: {
      convert: ({ name, object }) => [
        [
          'apis/policies.kyverno.io/v1/mutatingpolicies',
          {
            apiVersion: 'policies.kyverno.io/v1',
            kind: 'MutatingPolicy',
            metadata: { name },
            spec: { ...(object['spec'] as object), autogen: { podControllers: { controllers: [] } } },
          },
        ],
      ],
      reviews: (policies) => `/mpol/${policies.join('/')}`,
    },
  },
  {
    name: 'Gatekeeper 3.23.1',
    module: 'github.com/open-policy-agent/gatekeeper/v3@v3.23.1',
    path: '.',
    program: 'gatekeeper-3.23.1',
    definitions: 'charts/gatekeeper/crds',
    flags: {
      host: '127.0.0.1',
      'cert-dir': '.',
      'disable-cert-rotation': 'true',
      operation: 'webhook,generate',
      // else the API server would evaluate the same rules as native policies
      'default-create-vap-for-templates': 'false',
      'default-create-vap-binding-for-constraints': 'false',
      'debug-use-fake-pod': 'true',
      'health-addr': '0',
      // any free port
      'prometheus-port': '0',
    },
    portFlag: 'port',
    env: {},
    objects: () => [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'gatekeeper-system' } }],
    convert: ({ name, object }) => {
      const kind = name.replaceAll('-', '');
      const { matchConditions, ...source } = object['spec'] as { readonly matchConditions?: unknown };
      return [
        [
          'apis/templates.gatekeeper.sh/v1/constrainttemplates',
          {
            apiVersion: 'templates.gatekeeper.sh/v1',
            kind: 'ConstraintTemplate',
            metadata: { name: kind },
            spec: {
              crd: { spec: { names: { kind } } },
              targets: [
                {
                  target: 'admission.k8s.gatekeeper.sh',
                  // the list of conditions has a singular name there
                  code: [{ engine: 'K8sNativeValidation', source: { ...source, matchCondition: matchConditions } }],
                },
              ],
            },
          },
        ],
        [
          `apis/constraints.gatekeeper.sh/v1beta1/${kind}`,
          {
            apiVersion: 'constraints.gatekeeper.sh/v1beta1',
            kind,
            metadata: { name },
            spec: {
              enforcementAction: name === DENYING ? 'deny' : 'warn',
              match: { kinds: [{ apiGroups: [''], kinds: ['Pod'] }] },
            },
          },
        ],
      ];
    },
    reviews: () => '/v1/admit',
  },
];
