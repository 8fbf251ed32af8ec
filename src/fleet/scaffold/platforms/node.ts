/** The Node server: on this machine, as a Helm chart in each cluster, or as one chart for all clusters. */
import { namesOf } from '#fleet/project';
import { requiredHostsOf } from '../keys.ts';
import { type CentralChart, fillTemplate, type ProjectValues, type SetupStep } from '../values.ts';
import { FOR_GITOPS, type PlatformScaffold } from './platform.ts';
import { imageSteps, setupStep, storeStep } from './steps.ts';

const NODE = {
  name: 'node',
  needs: 'the --url at which clusters will reach the Helm chart, like https://postern.internal.example.com',
  hasCertificate: true,
  unseals: true,
} as const;

export const LOCAL_SERVER: PlatformScaffold = {
  ...NODE,
  canUse: ({ scheme }) => scheme === '',
  copies: ['dist/node'],
  defaultUrl: 'https://127.0.0.1:8443',
  isCentral: false,
  files: {},
  steps: () => [['postern serve', 'in a second terminal: answers the clusters, until you stop it']],
};

export const CHART_IN_EACH_CLUSTER: PlatformScaffold = {
  ...NODE,
  canUse: ({ scheme }) => scheme !== '',
  suitsUrl: ({ service }) => service !== undefined,
  copies: ['deploy/chart', 'deploy/Dockerfile', 'deploy/aws', 'dist/node'],
  isCentral: false,
  files: { 'values.yaml': ['deploy/chart/values.yaml', chartValuesText] },
  steps: (values) => [storeStep(values), ...imageSteps(values), ...installSteps(values)],
};

export const CENTRAL_CHART: PlatformScaffold = {
  ...NODE,
  canUse: CHART_IN_EACH_CLUSTER.canUse,
  suitsUrl: ({ url }) => url !== undefined,
  copies: ['deploy/chart', 'deploy/aws', ...FOR_GITOPS],
  isCentral: true,
  files: { 'values.yaml': ['deploy/chart/values.yaml', centralValuesText] },
  steps: CHART_IN_EACH_CLUSTER.steps,
  setup(values) {
    if (values.address.scheme !== 's3') return undefined;
    return [setupStep('aws.sh', values, 'the bucket'), podIdentityStep(values), ...installSteps(values)];
  },
};

/**
 * The central chart is in the namespace `postern`, which no webhook of a joined cluster covers, so that it can start
 * while it is down. A local copy in that namespace is called `postern`, and so are its label and its Secret.
 */
function releaseOf(values: ProjectValues): { name: string; namespace: string; tlsSecret: string } {
  if (values.service) return { ...values.service, tlsSecret: 'postern-tls' };
  return { ...centralChartOf(values), namespace: 'postern' };
}

function centralChartOf(values: ProjectValues): CentralChart {
  if (values.centralChart) return values.centralChart;

  const name = `${namesOf(values.name).id}-central`;
  return {
    name,
    tlsSecret: `${name}-tls`,
    envSecret: needsSecret(values) ? 'postern-server' : '',
    port: values.url === undefined ? '' : new URL(values.url).port,
    serverName: values.url === undefined ? '' : (requiredHostsOf(values.url)[0] ?? ''),
    hasFullReach: true,
  };
}

/** R2 has no workload identity. */
function needsSecret({ unseals, address }: ProjectValues): boolean {
  return unseals || address.scheme === 'r2';
}

function podIdentityStep(values: ProjectValues): SetupStep {
  const { bucket, prefix } = values.address;
  const { name } = releaseOf(values);
  const parameters = `Bucket=${bucket}${prefix && ` Prefix=${prefix}/`} Release=${name} "Cluster=$EKS_CLUSTER"`;
  return [
    `aws cloudformation deploy --stack-name ${name} --template-file postern/aws/server.yaml --capabilities CAPABILITY_IAM --no-fail-on-empty-changeset --parameter-overrides ${parameters}`,
    'the role of the server: set EKS_CLUSTER to the cluster that hosts it, which needs the Pod Identity Agent',
  ];
}

/** Lets a `kubectl create` be repeated. A client-side apply would copy a Secret's keys into an annotation. */
const OR_UPDATE = '--dry-run=client -o yaml | kubectl apply --server-side -f -';

function installSteps(values: ProjectValues): readonly SetupStep[] {
  const { address, region, service, image, unseals, url } = values;
  const { name, namespace, tlsSecret } = releaseOf(values);
  const steps: SetupStep[] = [];

  if (address.scheme === 's3' && region === undefined)
    steps.push([undefined, 'set env.AWS_REGION in values.yaml to the region of the bucket']);

  steps.push(
    [
      `kubectl create namespace ${namespace} ${OR_UPDATE}`,
      `from here to helm: in ${service ? 'each cluster' : 'the cluster that hosts the server'}`,
    ],
    [
      `kubectl -n ${namespace} create secret tls ${tlsSecret} --cert .postern/tls.crt --key .postern/tls.key ${OR_UPDATE}`,
      'the certificate of the server',
    ],
  );
  if (needsSecret(values))
    steps.push([
      `kubectl -n ${namespace} create secret generic postern-server${unseals ? ' --from-file POSTERN_UNSEALING_KEY=.postern/unsealing-key.pem' : ''} ${OR_UPDATE}`,
      'without a workload identity, add credentials for the bucket: docs/deploy/in-cluster.md',
    ]);

  steps.push([
    `helm upgrade --install --wait -n ${namespace} ${name} postern/chart -f values.yaml${image ? '' : ' --set image="$IMAGE"'}`,
    service ? 'the server' : `the server; then point ${url} to its internal load balancer, which CI must reach too`,
  ]);
  return steps;
}

function chartValuesText(template: string, values: ProjectValues): string {
  const { store, address, publicKeys, statusDigests, region } = values;
  const regionLine = region && ['s3', 'r2'].includes(address.scheme) ? `\n  AWS_REGION: '${region}'` : '';
  const podLabels = address.scheme === 'azblob' ? '{azure.workload.identity/use: "true"}' : '{}';

  return fillTemplate(template, [
    [/^store: .*$/m, `store: ${store}`],
    [/^publicKeys: .*$/m, `publicKeys: ${JSON.stringify(publicKeys.split(','))}`],
    [/^priorityClassName: .*$/m, 'priorityClassName: system-cluster-critical'],
    [/^resourceQuota: .*$/m, 'resourceQuota: true'],
    [/^networkPolicy: .*$/m, 'networkPolicy: true'],
    [/^podLabels: .*$/m, `podLabels: ${podLabels}`],
    [/^env:$/m, `env:${regionLine}\n  POSTERN_STATUS_TOKENS: "${statusDigests}"`],
  ]);
}

/** The cluster need not be in the cloud of the store, and without its annotation the load balancer would be public. */
const INTERNAL_LOAD_BALANCER = `  type: LoadBalancer
  # These keep the load balancer internal on EKS, GKE and AKS. Elsewhere, add the one of your provider.
  annotations:
    service.beta.kubernetes.io/aws-load-balancer-scheme: internal
    service.beta.kubernetes.io/aws-load-balancer-internal: "true"
    networking.gke.io/load-balancer-type: Internal
    service.beta.kubernetes.io/azure-load-balancer-internal: "true"`;

/**
 * The annotations of the Service that let all clusters reach it. Each has its value in YAML, and what happens without
 * it. The sources are "Connections time out for requests from a target to its load balancer" in the troubleshooting
 * guide of AWS for Network Load Balancers, and `ServiceAnnotationILBAllowGlobalAccess` in Google's cloud provider for
 * Kubernetes.
 */
export const REACH_ANNOTATIONS = {
  'service.beta.kubernetes.io/aws-load-balancer-target-group-attributes': {
    value: 'preserve_client_ip.enabled=false',
    without: 'on EKS, a call from the cluster that hosts the server can hang',
  },
  'networking.gke.io/internal-load-balancer-allow-global-access': {
    value: '"true"',
    without: 'on GKE, clusters in other regions cannot reach the server',
  },
} as const;

function centralValuesText(template: string, values: ProjectValues): string {
  const { name, tlsSecret, envSecret, port, serverName, hasFullReach } = centralChartOf(values);
  const reach = Object.entries(hasFullReach ? REACH_ANNOTATIONS : {}).map(
    ([annotation, { value, without }]) => `\n    # Without the next one, ${without}.\n    ${annotation}: ${value}`,
  );

  return fillTemplate(chartValuesText(template, values), [
    [/(?<=^nameOverride: ).*/m, name],
    [/(?<=^ {2}secret: ).*/m, tlsSecret],
    [/<release>\.<namespace>\.svc/, 'the host of `url` in postern.yaml'],
    [/(?<=^ {2}serverName: ).*/m, JSON.stringify(serverName)],
    [/(?<=^envSecret: ).*/m, envSecret || '""'],
    [/(?<=^ {2}port: ).*/m, port || '443'],
    [/^ {2}type: .*\n.*/m, `${INTERNAL_LOAD_BALANCER}${reach.join('')}`],
    [/^env:$/m, 'env:\n  POSTERN_VIOLATIONS: "true"'],
  ]);
}
