/** The function on AWS Lambda. */
import { namesOf } from '#fleet/project';
import { fillTemplate, type ProjectValues, type SetupStep } from '../values.ts';
import { FOR_GITOPS, NPM_CI, type PlatformScaffold, WITHOUT_CLONE_PARTS } from './platform.ts';
import { INSTALL, imageSteps, SET_URL, setupStep } from './steps.ts';

export const LAMBDA: PlatformScaffold = {
  name: 'lambda',
  canUse: ({ scheme }) => scheme === 's3',
  needs: '--store s3://<bucket>',
  copies: ['dist/lambda', 'deploy/aws', 'deploy/terraform', ...FOR_GITOPS],
  tool: 'osls',
  deployment: { install: NPM_CI, commands: ['npx osls deploy'] },
  hasCertificate: false,
  unseals: true,
  isCentral: true,
  files: { 'serverless.yml': ['serverless.yml', serverlessText] },
  steps: stepsByHand,
  setup: (values) => [...triggerSteps(values), setupStep('aws.sh', values)],
};

function triggerSteps({ hasPublicUrl, url }: ProjectValues): readonly SetupStep[] {
  if (hasPublicUrl) return [];
  return [
    [undefined, `the function gets no public URL: set \`events\` in serverless.yml to the load balancer of ${url}`],
  ];
}

function stepsByHand(values: ProjectValues): readonly SetupStep[] {
  const { address, region, unseals, branch, hasPublicUrl } = values;
  const { bucket, prefix } = address;
  const storeUnsealingKey: SetupStep = [
    `aws secretsmanager create-secret --name postern/${bucket}/${prefix && `${prefix}/`}unsealing-key --secret-string file://.postern/unsealing-key.pem`,
    'the private key of the function, for live facts',
  ];

  return [
    region === undefined
      ? [undefined, 'set AWS_REGION to the region of your clusters']
      : [`export AWS_REGION=${region}`, 'the region of your clusters'],
    INSTALL,
    [
      `aws cloudformation deploy --stack-name postern-bucket-${bucket.replace(/[._]/g, '-')} --template-file postern/aws/bucket.yaml --no-fail-on-empty-changeset --parameter-overrides Bucket=${bucket}${prefix && ` Prefix=${prefix}/`}`,
      'a private, versioned bucket in which old violations expire; skip this if you have one',
    ],
    ...(unseals ? [storeUnsealingKey] : []),
    ...(branch ? imageSteps(values) : []),
    ...triggerSteps(values),
    ['npx osls deploy', `first set the address for alarms in serverless.yml${hasPublicUrl ? `; then ${SET_URL}` : ''}`],
  ];
}

/**
 * A new version of the code changes none of this trigger's resources, so the workflow's role needs no right for
 * them.
 */
const WITHOUT_PUBLIC_URL = `    # The HTTPS listener of your Application Load Balancer. Deploy a change of this line from your own machine.
    # events: [{alb: {listenerArn: "<arn>", priority: 100, conditions: {host: "<host>"}}}]
    # A public function URL, for example behind a CDN.
    url: false`;

const PRIVATE = [
  [/ behind a function URL/, ''],
  [/the URL is open to all: /, ''],
  [/^ {4}url: true$/m, WITHOUT_PUBLIC_URL],
] as const;

function serverlessText(template: string, values: ProjectValues): string {
  const { address, publicKeys, statusDigests, region, unseals } = values;
  const { bucket, prefix } = address;
  return fillTemplate(template, [
    WITHOUT_CLONE_PARTS,
    [/^# AWS Lambda behind.*$/m, '# The function on AWS Lambda behind a function URL: `npx osls deploy`.'],
    [/(?<=^service: )postern/m, namesOf(values.name).id],
    ...(values.hasPublicUrl ? [] : PRIVATE),
    [/dist\/lambda/g, 'postern/lambda'],
    [/^ {2}bucket: .*$/m, `  bucket: "${bucket}"`],
    [/^ {2}root: .*$/m, `  root: \${self:custom.bucket}${prefix && `/${prefix}`}`],
    [/env:AWS_DEFAULT_REGION[^}]*/, `env:AWS_DEFAULT_REGION${region ? `, '${region}'` : ''}`],
    [/# POSTERN_UNSEALING_KEY_SECRET/, `${unseals ? '' : '# '}POSTERN_UNSEALING_KEY_SECRET`],
    [
      /^ {4}POSTERN_PUBLIC_KEYS: .*$/m,
      `    POSTERN_PUBLIC_KEYS: ${publicKeys}
    POSTERN_STATUS_TOKENS: "${statusDigests}"${prefix && `\n    POSTERN_PREFIX: "${prefix}"`}`,
    ],
  ]);
}
