/** Where the function can run. A new platform is an entry point in `functions`, a product of the build, and a row here. */
import { namesOf } from '#fleet/project';
import { filled, type ProjectValues, type Step, type Target } from './values.ts';

export interface Platform {
  suits(target: Target): boolean;
  /** Paths of the package that a project has in `postern/`. The first one tells which platform a project is for. */
  readonly copies: readonly [string, ...string[]];
  /** The npm package that deploys it, and its commands. Projects pin the version that postern is tested with. */
  readonly tool?: string;
  readonly deploy?: readonly string[];
  readonly defaultUrl?: string;
  /** The function ends TLS itself, with a certificate of the project. */
  readonly hasCertificate: boolean;
  /** The function can use an unsealing key. */
  readonly unseals: boolean;
  /** The files that configure it, by name: the template in the package, and how to fill it. */
  readonly files: Readonly<Record<string, readonly [string, (template: string, values: ProjectValues) => string]>>;
  /** From a new project to a function that answers. `hasImage` is false for a build from a clone. */
  steps(values: ProjectValues, hasImage: boolean): readonly Step[];
  /** The same for Flux or Argo CD, with the access of the workflow. */
  setup?(hasImage: boolean): readonly Step[];
}

const INSTALL: Step = ['npm install', 'the pinned deployment tool; commit package-lock.json'];
const SET_URL = 'write the address that it prints into postern.yaml, as `url`';

const BUILD_IMAGE = 'docker build --file postern/Dockerfile --build-arg BUILT=postern --tag "$IMAGE" --push .';
const DEPLOY_WORKERS = ['npx wrangler deploy --config wrangler.store.toml', 'npx wrangler deploy'] as const;

export const APPLICATION_SET = 'deploy/argo-cd.yaml';

/** The image has the Node server too, for clusters with a local copy. */
const FOR_GITOPS = ['deploy/Dockerfile', 'dist/node', 'deploy/ci', 'deploy/setup', APPLICATION_SET];

const LACKS_IMAGE =
  'this postern is not a release, so it has no image, and this step builds one: set IMAGE to a <registry>/postern:<tag> that clusters can pull';

function setupStep(script: string, hasImage: boolean): Step {
  const command = `bash postern/setup/${script}`;
  const why = 'makes the bucket, the function and the access of the workflow';
  return hasImage ? [command, why] : [`${command} "$IMAGE"`, `${why}; ${LACKS_IMAGE}`];
}

const SERVER: Platform = {
  suits: () => true,
  copies: ['dist/node'],
  defaultUrl: 'https://127.0.0.1:8443',
  hasCertificate: true,
  unseals: true,
  files: {},
  steps: () => [['postern serve', 'in a second terminal: answers the clusters, until you stop it']],
};

/** The first row that suits a target counts. */
export const PLATFORMS: readonly Platform[] = [
  {
    suits: ({ service, address }) => service !== undefined && address.scheme !== '',
    copies: ['deploy/chart', 'deploy/Dockerfile', 'deploy/aws', 'deploy/ci', 'dist/node'],
    hasCertificate: true,
    unseals: true,
    files: { 'values.yaml': ['deploy/chart/values.yaml', chartValuesText] },
    steps: (
      { address, region, service: { name, namespace } = { name: 'postern', namespace: 'postern' } },
      hasImage,
    ) => [
      ...(address.scheme === 's3' && region === undefined
        ? [[undefined, 'set env.AWS_REGION in values.yaml to the region of the bucket'] as const]
        : []),
      ...(hasImage ? [] : [[BUILD_IMAGE, LACKS_IMAGE] as const]),
      [`kubectl create namespace ${namespace}`, 'this and the next three in each cluster'],
      [
        `kubectl -n ${namespace} create secret tls postern-tls --cert .postern/tls.crt --key .postern/tls.key`,
        'the certificate of the Service',
      ],
      [
        `kubectl -n ${namespace} create secret generic postern-server --from-file POSTERN_UNSEALING_KEY=.postern/unsealing-key.pem`,
        'add credentials that read the bucket; docs/deploy/in-cluster.md says how, and how to make the bucket',
      ],
      [
        `helm upgrade --install --wait -n ${namespace} ${name} postern/chart -f values.yaml${hasImage ? '' : ' --set image="$IMAGE"'}`,
        'the server',
      ],
    ],
  },
  {
    suits: ({ address }) => address.scheme === 'r2',
    copies: ['dist/worker', 'dist/worker-store', ...FOR_GITOPS],
    tool: 'wrangler',
    deploy: DEPLOY_WORKERS,
    setup: (hasImage) => [
      [
        undefined,
        'in the dashboard, under My Profile > API Tokens, create a token from the template "Create additional tokens"',
      ],
      setupStep('cloudflare.sh', hasImage),
    ],
    hasCertificate: false,
    unseals: false,
    files: {
      'wrangler.toml': ['wrangler.toml', wranglerText],
      'wrangler.store.toml': ['wrangler.store.toml', wranglerStoreText],
    },
    steps: ({ address: { bucket, jurisdiction } }) => {
      const where = jurisdiction && ` --jurisdiction ${jurisdiction}`;
      return [
        INSTALL,
        [
          `npx wrangler r2 bucket create ${bucket}${where}`,
          'a private bucket; the account needs Workers Paid, with R2 and Analytics Engine enabled in the dashboard',
        ],
        [
          `npx wrangler r2 bucket lifecycle add ${bucket} old-violations violations/ --expire-days 30 --force${where}`,
          'old violations expire',
        ],
        [DEPLOY_WORKERS[0], 'the Worker that limits what the function may write'],
        [DEPLOY_WORKERS[1], SET_URL],
        [
          'export POSTERN_STORE_ACCESS_KEY_ID=… POSTERN_STORE_SECRET_ACCESS_KEY=…',
          'of an R2 API token from the dashboard, with "Object Read & Write" for this bucket',
        ],
      ];
    },
  },
  {
    suits: ({ address }) => address.scheme === 's3',
    copies: ['dist/lambda', 'deploy/aws', 'deploy/terraform', ...FOR_GITOPS],
    tool: 'osls',
    deploy: ['npx osls deploy'],
    setup: (hasImage) => [setupStep('aws.sh', hasImage)],
    hasCertificate: false,
    unseals: true,
    files: { 'serverless.yml': ['serverless.yml', serverlessText] },
    steps: ({ address: { bucket, prefix }, region }) => [
      region === undefined
        ? [undefined, 'set AWS_REGION to the region of your clusters']
        : [`export AWS_REGION=${region}`, 'the region of your clusters'],
      INSTALL,
      [
        `aws cloudformation deploy --stack-name postern-bucket-${bucket.replace(/[._]/g, '-')} --template-file postern/aws/bucket.yaml --parameter-overrides Bucket=${bucket}${prefix && ` Prefix=${prefix}/`}`,
        'a private, versioned bucket in which old violations expire; skip this if you have one',
      ],
      [
        `aws secretsmanager create-secret --name postern/${bucket}/${prefix && `${prefix}/`}unsealing-key --secret-string file://.postern/unsealing-key.pem`,
        'the private key of the function, for live facts',
      ],
      ['npx osls deploy', `first set the address for alarms in serverless.yml; then ${SET_URL}`],
    ],
  },
  SERVER,
];

export function platformOf(target: Target): Platform {
  return PLATFORMS.find((platform) => platform.suits(target)) ?? SERVER;
}

function chartValuesText(template: string, { store, publicKeys, statusDigests, region }: ProjectValues): string {
  return filled(template, [
    [/^store: .*$/m, `store: ${store}`],
    [/^publicKeys: .*$/m, `publicKeys: ${JSON.stringify(publicKeys.split(','))}`],
    [/^priorityClassName: .*$/m, 'priorityClassName: system-cluster-critical'],
    [/^resourceQuota: .*$/m, 'resourceQuota: true'],
    [/^networkPolicy: .*$/m, 'networkPolicy: true'],
    [/^env:$/m, `env:${region ? `\n  AWS_REGION: '${region}'` : ''}\n  POSTERN_STATUS_TOKENS: "${statusDigests}"`],
  ]);
}

function wranglerText(template: string, values: ProjectValues): string {
  const { id, dataset } = namesOf(values.name);
  const route = `# Clusters call this domain. Its firewall must let them through: docs/deploy/cloudflare.md#the-domain.
routes = [{pattern = "${values.domain}", custom_domain = true}]
workers_dev = false`;
  return filled(template, [
    inProject(values),
    [/(?<=^(?:name|service) = ")postern/gm, id],
    [/(?<=^dataset = ")postern/m, dataset],
    ...(values.domain ? [[/^#.*\nworkers_dev = true$/m, route] as const] : []),
    [/^# Cloudflare Workers\..*$/m, '# The function as a Cloudflare Worker: `npx wrangler deploy`.'],
    [/^# The playground .*\n(?:#.*\n)+\n/m, ''],
    [
      /^\[vars\]$/m,
      `[vars]\nPOSTERN_PUBLIC_KEYS = "${values.publicKeys}"\nPOSTERN_STATUS_TOKENS = "${values.statusDigests}"`,
    ],
  ]);
}

function inProject({ address }: ProjectValues): readonly [RegExp, string] {
  return [/^main = "dist/m, `account_id = "${address.account}"\nmain = "postern`];
}

function wranglerStoreText(template: string, values: ProjectValues): string {
  const { bucket, jurisdiction } = values.address;
  return filled(template, [
    inProject(values),
    [/(?<=^name = ")postern/m, namesOf(values.name).id],
    [/^bucket_name = .*$/m, `bucket_name = "${bucket}"${jurisdiction && `\njurisdiction = "${jurisdiction}"`}`],
  ]);
}

function serverlessText(template: string, values: ProjectValues): string {
  const { address, publicKeys, statusDigests, region, unseals } = values;
  const { bucket, prefix } = address;
  return filled(template, [
    [/^# AWS Lambda behind.*$/m, '# The function on AWS Lambda behind a function URL: `npx osls deploy`.'],
    [/(?<=^service: )postern/m, namesOf(values.name).id],
    [/dist\/lambda/g, 'postern/lambda'],
    [/^ {2}bucket: .*$/m, `  bucket: "${bucket}"`],
    [/^ {2}root: .*$/m, `  root: \${self:custom.bucket}${prefix && `/${prefix}`}`],
    [/env:AWS_DEFAULT_REGION/, `env:AWS_DEFAULT_REGION${region ? `, '${region}'` : ''}`],
    [/# POSTERN_UNSEALING_KEY_SECRET/, `${unseals ? '' : '# '}POSTERN_UNSEALING_KEY_SECRET`],
    [
      /^ {4}POSTERN_PUBLIC_KEYS: .*$/m,
      `    POSTERN_PUBLIC_KEYS: ${publicKeys}
    POSTERN_STATUS_TOKENS: "${statusDigests}"${prefix && `\n    POSTERN_PREFIX: "${prefix}"`}`,
    ],
  ]);
}
