/**
 * A fleet on AWS, as far as it can be emulated. The printed steps and the stacks of deploy/aws run against moto, the jobs of the generated
 * workflow run in a clone with the rights of their roles, and the deployed archive answers a real API server with those of its own role.
 * Each test goes on from the one before.
 *
 * moto makes no function URL, alarm, bucket policy or stack output, and drops the function's architecture and log settings. It runs functions only in
 * Docker, so the archive runs on the host of test/hosts. osls is that of this repository: the steps with npm are left out.
 */
import { createHash } from 'node:crypto';
import { appendFile, mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, inject, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { roleIn } from '../../fleet/scaffold/iam.ts';
import { runIn, TEMPLATE } from '../../fleet/scaffold/packaged.ts';
import { startLambdaHost } from '../../hosts/lambda.ts';
import { unpackArchive } from '../../hosts/lambda-archive.ts';
import { eventByCaller } from '../../hosts/lambda-events.ts';
import { lambdaRuntime } from '../../hosts/lambda-runtime.ts';
import { policy } from '../../support/fixtures/manifests.ts';
import { GO_SETTINGS } from '../../support/go-settings.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { startCluster } from '../harness/cluster.ts';
import { soon } from '../harness/soon.ts';
import { interpolate, runs } from '../production/expressions.ts';
import { awsPrograms, REGION, startAccount } from './aws-account.ts';

const python = (await lambdaRuntime()) && (await awsPrograms());
const it = test.skipIf(!python);
const PATH = `${python}:${inject('programs')}:${process.env.PATH}`;
let [parent, cluster, account, lambda, deployed, resources] = [];
const at = (...path) => join(parent, ...path);
const read = (path) => readFile(at(path), 'utf8');
const shell = (folder, line, variables = {}) =>
  runIn(at(folder), ['bash', '-eo', 'pipefail', '-c', line], {
    ...account.as('admin'),
    ...GO_SETTINGS,
    PATH,
    HOME: parent,
    ...variables,
  });

async function coldStart(changes = {}) {
  const { LoggingConfig } = resources.AdmissionLambdaFunction.Properties;
  const variables = { ...deployed.Environment.Variables, ...account.as('function'), ...changes };
  await lambda.deploy(variables, { ...deployed, LoggingConfig, task: at('task') });
  await lambda.warm();
}

/** Runs the shell steps of a job with the role that it assumes, and returns the output of the last. */
async function runJob(name) {
  const secrets = {
    POSTERN_SIGNING_KEY: await read('fleet/.postern/signing-key.pem'),
    KUBECONFIG: await cluster.kubectl(['config', 'view', '--flatten']),
  };
  await writeFile(at('env'), '');
  const { steps } = parse(await read('clone/.github/workflows/policies.yml')).jobs[name];
  const runner = {
    ...account.as(/vars\.AWS_(\w+)_ROLE/.exec(JSON.stringify(steps))[1]),
    RUNNER_TEMP: parent,
    GITHUB_ACTIONS: 'true',
    GITHUB_REF_NAME: 'main',
    GITHUB_ENV: at('env'),
    GITHUB_STEP_SUMMARY: at('summary.md'),
  };
  let out = '';
  const context = {
    secrets,
    inputs: {},
    vars: {},
    github: { run_attempt: '1', ref: 'refs/heads/main' },
    needs: { test: { result: 'success' } },
  };
  for (const { run, env, if: condition } of steps) {
    if (!run || run.startsWith('npm ') || !runs(condition, context)) continue;
    const exported = (await read('env')).split('\n').map((line) => line.split('='));
    out = await shell('clone', run, { ...runner, ...Object.fromEntries(exported), ...interpolate(env, context) });
  }
  return out;
}

const postern = (...args) =>
  shell('fleet', `node postern/postern.mjs ${args.join(' ')}`, {
    ...account.as('WRITE'),
    KUBECONFIG: cluster.kubeconfig,
  });
const create = (name) => cluster.kubectl(['create', 'configmap', name, '--dry-run=server']).catch(String);

/** The alarms of the template for which the instance has written a metric. */
const alarmsFed = () =>
  Object.keys(resources).filter((name) => {
    const { Namespace, MetricName, Dimensions } = resources[name].Properties ?? {};
    return lambda.logs.some(
      (record) =>
        record[MetricName] > 0 &&
        record._aws.CloudWatchMetrics.some(
          (one) =>
            one.Namespace === Namespace &&
            one.Dimensions.join() === Dimensions[0].Name &&
            one.Metrics.some(({ Name }) => Name === MetricName),
        ),
    );
  });

async function withOsls(folder) {
  await mkdir(at(folder, 'node_modules/.bin'), { recursive: true });
  await symlink(resolve('node_modules/.bin/osls'), at(folder, 'node_modules/.bin/osls'));
}

/** Starts the code that the account has for the function. */
async function startDeployed() {
  const { Code, Configuration } = JSON.parse(
    await shell('.', 'aws lambda get-function --function-name postern-dev-admission'),
  );
  deployed = Configuration;
  const [bucket] = /postern-dev-serverless\S+/i.exec(await shell('.', 'aws s3 ls'));
  await shell('.', `aws s3 cp s3://${bucket}${new URL(Code.Location).pathname} deployed.zip`);
  const archive = await readFile(at('deployed.zip'));
  expect(createHash('sha256').update(archive).digest('base64')).toBe(deployed.CodeSha256);
  await unpackArchive(at('deployed.zip'), at('task'));
  await coldStart();
}

beforeAll(async () => {
  if (!python) return;
  parent = temporaryFolder('lambda');
  const tls = await selfSigned(['127.0.0.1'], Date.now());
  await writeFile(at('tls.crt'), tls.cert);
  [cluster, account, lambda] = await Promise.all([
    startCluster(inject('programs')),
    startAccount(python),
    startLambdaHost({ tls, eventOf: eventByCaller }),
  ]);
});
afterAll(async () => {
  await Promise.all([lambda?.stop(), account?.stop(), cluster?.stop()]);
});

it('the printed steps make the bucket and the function', async () => {
  const printed = await shell(
    '.',
    `${resolve('dist/postern.mjs')} init fleet --store s3://bundles/fleet/ --context prod`,
  );
  await withOsls('fleet');
  const steps = printed.match(/(?<=^ {2})(?!#|cd |npm |docker |postern ).+/gm);
  expect(await shell('fleet', steps.join('\n'))).toContain('Service deployed');
  const template = JSON.parse(await read(`fleet/${TEMPLATE}`));
  resources = template.Resources;
  account.roles.set('function', roleIn(template, 'IamRoleLambdaExecution', { 'AWS::Region': REGION }).rights);
  await startDeployed();

  const project = await read('fleet/postern.yaml');
  await writeFile(
    at('fleet/postern.yaml'),
    project.replace('{context: prod}', '{context: prod, sourceRanges: [203.0.113.7/32]}'),
  );
  await appendFile(at('fleet/postern.yaml'), `url: ${lambda.url}\ncertificate: ${at('tls.crt')}\n`);
  await shell('fleet', 'git init -q && git add -A && git checkout-index -a --prefix=../clone/');
  await withOsls('clone');
});

it('the roles of the workflow find a cluster of EKS, and update the function', async () => {
  await shell(
    'fleet',
    'aws cloudformation deploy --stack-name postern-github --template-file postern/aws/github.yaml --capabilities CAPABILITY_IAM --parameter-overrides Bucket=bundles Prefix=fleet/ Repository=org/fleet',
  );
  const template = parse(await read('fleet/postern/aws/github.yaml'));
  const parameters = { Bucket: 'bundles', Prefix: 'fleet/', Repository: 'org/fleet', 'AWS::Region': REGION };
  account.roles.set('READ', roleIn(template, 'ReadRole', parameters).rights);
  account.roles.set('WRITE', roleIn(template, 'WriteRole', parameters).rights);
  await shell('.', `aws eks create-cluster --name prod --role-arn ${deployed.Role} --resources-vpc-config {}`);
  for (const role of ['READ', 'WRITE'])
    expect(await shell('.', 'aws eks update-kubeconfig --name prod --dry-run', account.as(role))).toContain(
      'get-token',
    );
  await appendFile(at('clone/postern/lambda/index.mjs'), '\n');
  expect(await runJob('deploy')).toContain('Service deployed');
  expect(account.refused).toEqual([]);
});

it('the workflow plans, connects the cluster with live facts, and checks it', async () => {
  const manifests = policy('own-name', 'object.metadata.name != namespaceObject.metadata.name');
  await writeFile(at('clone/policies/own-name.yaml'), manifests.map((one) => stringify(one)).join('---\n'));
  await runJob('plan');
  expect(await read('summary.md')).toContain('own-name');
  expect(await create('default')).toContain('created');
  await runJob('sync');
  expect(await create('default')).toContain("ValidatingAdmissionPolicy 'own-name'");
  expect(await create('other')).toContain('created');
  expect(await runJob('doctor')).toContain('with live facts');
  expect(alarmsFed()).toEqual([]);
  expect(account.refused).toEqual([]);
});

it('without its secret the function feeds the alarms for undecided reviews and errors', async () => {
  await coldStart({ POSTERN_UNSEALING_KEY_SECRET: 'missing' });
  await create('default');
  await soon(() => expect(alarmsFed()).toEqual(['UndecidedAlarm', 'InternalErrorsAlarm']));
  await expect(runJob('doctor')).rejects.toThrow('lacks facts');
});

it('a bucket that refuses the function is in the log, in doctor, and feeds its alarm', async () => {
  account.roles.set('locked', [{ Effect: 'Allow', Action: 'secretsmanager:*' }]);
  await coldStart(account.as('locked'));
  expect(await create('default')).toContain('failed calling webhook');
  await expect(runJob('doctor')).rejects.toThrow('403 AccessDenied');
  expect(lambda.logs.find(({ event }) => event === 'store-failure').message).toContain('AccessDenied');
  expect(alarmsFed()).toEqual(['StoreFailuresAlarm']);
});

it('the API server has each metric of the alerts, once a call and a match condition have failed', async () => {
  const patch = (operation) =>
    cluster.kubectl([
      'patch',
      'validatingwebhookconfiguration/postern',
      '--type=json',
      `--patch=${JSON.stringify([{ path: '/webhooks/0/matchConditions', ...operation }])}`,
    ]);
  const rules = await readFile('deploy/prometheus-rules.yaml', 'utf8');
  const missing = async () => {
    const metrics = await cluster.kubectl(['get', '--raw', '/metrics']);
    // The names after `or` are those of Kubernetes 1.38.
    return [...rules.matchAll(/(?<!or )increase\((\w+)\{name=~"(.+?)"/g)]
      .filter(([, metric, name]) => !new RegExp(`^${metric}\\{.*name="${name}"`, 'm').test(metrics))
      .map(([, metric]) => metric);
  };
  const failurePolicy = { op: 'replace', path: '/webhooks/0/failurePolicy' };
  await patch({ ...failurePolicy, value: 'Ignore' });
  await soon(async () => expect(await create('default')).toContain('created'));
  await patch({ ...failurePolicy, value: 'Fail' });
  expect(await missing()).toEqual(['apiserver_admission_match_condition_evaluation_errors_total']);
  await patch({ op: 'add', value: [{ name: 'fails', expression: "object.absent == 'a'" }] });
  await soon(async () => expect(await create('other').then(missing)).toEqual([]));
  await patch({ op: 'remove' });
});

it('a merge removes a policy, and a rollback brings it back', async () => {
  account.refused.length = 0;
  await coldStart();
  await rm(at('clone/policies/own-name.yaml'));
  expect(await runJob('plan')).toContain('own-name');
  await runJob('sync');
  expect(await create('default')).toContain('created');
  await postern('rollback', 'stable');
  await soon(async () => expect(await create('default')).toContain('own-name'));
});

it('an export and a rotation work from outside the source ranges', async () => {
  await postern('sync', '--republish', '--allow-any-loss', '--out', at('export'));
  await postern('sync', '--rotate');
  expect(await runJob('doctor')).toContain('enforcing');
  expect(account.refused).toEqual([]);
});
