/** The Lambda function of serverless.yml through osls, and its bucket through the AWS CLI. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parse } from 'yaml';
import { InputError } from '#engine/diagnostics';
import { type Json, objectAt, objectsAt, stringAt } from '#engine/values';
import { findLogin } from './aws-identity.ts';
import { checkConcurrency, lacksFunctionUrls } from './aws-limits.ts';
import { type Cloud, type Missing, ofAnotherProject, trustsAny } from './cloud.ts';
import { type Command, failureOf, type Shell } from './shell.ts';

/** A stack gets ten minutes to finish what a killed run has begun. */
const POLL_MS = 10_000;
const MOST_POLLS = 60;

/** `knownStore` is that of an earlier run. */
export function openAws(shell: Shell, knownStore = ''): Cloud | Missing {
  const { env } = shell;
  const region = env['AWS_REGION'] || env['AWS_DEFAULT_REGION'] || shell.ask(['aws', 'configure', 'get', 'region']).out;
  const { service, provider, functions } = parse(readFileSync('serverless.yml', 'utf8'));
  const stagedName = `${service}-${provider.stage ?? 'dev'}`;
  const functionStack: string = provider.stackName ?? stagedName;
  const functionName: string = functions.admission.name ?? `${stagedName}-admission`;

  // Version 1 of the CLI reads only the second variable.
  if (region !== '') shell.export({ AWS_REGION: region, AWS_DEFAULT_REGION: region });

  // The store's own key can be for another S3 server, or in an existing project be allowed by a bucket policy.
  const login = findLogin(shell, provider, knownStore === '' && !env['AWS_ENDPOINT_URL_S3']);

  const missing = 'missing' in login ? [...login.missing] : [];
  if (region === '') missing.push('the region: export AWS_REGION as that of your clusters, such as eu-west-1');
  else if (missing.length === 0 && functions.admission.url && lacksFunctionUrls(shell, functionName))
    missing.push(`a region with Lambda function URLs, which ${region} lacks: export a nearby one as AWS_REGION`);
  if ('missing' in login || missing.length > 0) return { missing };

  // All accounts share the names of buckets.
  const { account } = login;
  const bucket = env['POSTERN_BUCKET'] || /^s3:\/\/([^/]+)/.exec(knownStore)?.[1] || `postern-${account}-${region}`;
  shell.export({ POSTERN_BUCKET: bucket });

  const concurrency = checkConcurrency(shell);
  return {
    store: `s3://${bucket}`,
    target: `the AWS account ${account}, in ${region}`,
    warnings: [...login.warnings, ...concurrency.warnings],
    unchecked: [
      'your rights to create CloudFormation stacks, with buckets, an IAM role, a function and its alarms',
      'that your organization allows a public function URL',
      ...concurrency.unchecked,
    ],
    requireOwnFunction(publicKeys) {
      const deployed = lookUp(
        shell,
        ['lambda', 'get-function', '--function-name', functionName],
        'ResourceNotFoundException',
      );
      const variables = objectAt(deployed, 'Configuration', 'Environment', 'Variables');
      const deployedKeys = stringAt(variables, 'POSTERN_PUBLIC_KEYS').trim();

      // A postern without a key decides nothing for any project, so it may be replaced.
      const lacksKey = deployedKeys === '' && stringAt(variables, 'POSTERN_BUCKET') !== '';
      const isOwn =
        deployed && !lacksKey ? trustsAny(deployedKeys, publicKeys) : !hasOtherFunctions(shell, functionStack);
      if (!isOwn) throw ofAnotherProject(`the stack ${functionStack}`, 'change `service` in serverless.yml');
    },
    hasBucket() {
      // For a bucket of another account, the answer is 403, and the deployment stops.
      const found = lookUp(
        shell,
        ['s3api', 'head-bucket', '--bucket', bucket, '--expected-bucket-owner', account],
        '(404)',
      );
      const bucketRegion = stringAt(found, 'BucketRegion') || region;
      if (bucketRegion !== region)
        throw new InputError(`the bucket ${bucket} is in ${bucketRegion}: export that as AWS_REGION`);
      return found !== undefined;
    },
    async createBucket() {
      const stack = `postern-bucket-${bucket.replaceAll('.', '-')}`;
      await settle(shell, stack);

      const template = ['--template-file', 'deploy/aws/bucket.yaml', '--parameter-overrides', `Bucket=${bucket}`];
      shell.change([
        'aws',
        'cloudformation',
        'deploy',
        '--stack-name',
        stack,
        '--no-fail-on-empty-changeset',
        ...template,
      ]);
    },
    async deployFunction(publicKeys) {
      shell.export({ POSTERN_PUBLIC_KEYS: publicKeys.join(',') });
      await settle(shell, functionStack);
      shell.change(['osls', 'deploy']);
      if (shell.isDryRun) return undefined;

      // A deployment without changes prints no URL. `info` has `endpoint: <url>`, or a list by function (osls: aws/info/display.js).
      return /^\s*(?:endpoint|admission): (https:\/\/\S+?)\/?$/m.exec(shell.read(['osls', 'info']))?.[1];
    },
  };
}

/** `undefined` only for the error `absence`. Any other failure must not pass for a free name. */
function lookUp(shell: Shell, args: readonly string[], absence: string): Json | undefined {
  const command: Command = ['aws', ...args, '--output', 'json'];
  const reply = shell.ask(command);
  if (reply.isOk) return JSON.parse(reply.out || '{}');
  if (reply.errors.includes(absence)) return undefined;
  throw failureOf(command, reply);
}

/** osls would delete the functions of another service with our name. A stack of a killed run has none but ours. */
function hasOtherFunctions(shell: Shell, stack: string): boolean {
  const listed = lookUp(shell, ['cloudformation', 'list-stack-resources', '--stack-name', stack], 'does not exist');
  return objectsAt(listed, 'StackResourceSummaries').some(
    (resource) =>
      resource['ResourceType'] === 'AWS::Lambda::Function' &&
      resource['LogicalResourceId'] !== 'AdmissionLambdaFunction',
  );
}

/** CloudFormation refuses to deploy a stack that is busy, or whose creation has failed. The latter has no resources left. */
async function settle(shell: Shell, stack: string): Promise<void> {
  for (let polls = 0; polls < MOST_POLLS; polls++) {
    const described = lookUp(shell, ['cloudformation', 'describe-stacks', '--stack-name', stack], 'does not exist');
    const status = stringAt(objectsAt(described, 'Stacks')[0], 'StackStatus');
    if (status === 'ROLLBACK_COMPLETE') {
      shell.change(['aws', 'cloudformation', 'delete-stack', '--stack-name', stack]);
      shell.change(['aws', 'cloudformation', 'wait', 'stack-delete-complete', '--stack-name', stack]);
    }

    // A stack in review only waits for a change set.
    if (!status.endsWith('_IN_PROGRESS') || status === 'REVIEW_IN_PROGRESS' || shell.isDryRun) return;
    await sleep(POLL_MS);
  }
}
