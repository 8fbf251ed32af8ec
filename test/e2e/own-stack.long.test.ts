/** The examples for SAM and the CDK in docs/deploy/aws.md, in a project of `postern init`. */
import { readFile, symlink, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { prefixesFor, publish } from '#runtime/bundle';
import { FOLDERS, HEAD_KEY } from '#runtime/bundle/keys.ts';
import { awsPrograms } from '../cluster/platforms/aws-account.ts';
import { allows, resolved } from '../fleet/scaffold/iam.ts';
import { runIn } from '../fleet/scaffold/packaged.ts';
import { cachedFolder } from '../hosts/cached-folder.ts';
import { startLambdaHost } from '../hosts/lambda.ts';
import { lambdaRuntime } from '../hosts/lambda-runtime.ts';
import { send } from '../hosts/send.ts';
import { build, policy } from '../support/fixtures/manifests.ts';
import { putCluster, review, TOKEN, VALIDATE } from '../support/fixtures/served.ts';
import { runPostern } from '../support/run-postern.ts';
import { RUNS_ALL } from '../support/runs-all.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { signed, TRUST } from './platforms.ts';

const BUCKET = 'my-postern-bundles';
const BUCKET_ARN = `arn:aws:s3:::${BUCKET}`;
const CDK = ['aws-cdk-lib@2.278.0', 'constructs@10.8.1'];

const [python, runtime] = [await awsPrograms(), await lambdaRuntime()];
const project = join(temporaryFolder('own-stack'), 'admission');

beforeAll(async () => {
  await runPostern(['init', project, '--store', `s3://${BUCKET}`]);

  const page = await readFile('docs/deploy/aws.md', 'utf8');
  for (const [text, name] of page.matchAll(/^(?:#|\/\/) (template\.yaml|stack\.mjs),.*?(?=^```)/gms))
    await writeFile(join(project, name), text);
});

/** Starts a function with only its own variables, has it deny a Pod, and checks its role against what it has done. */
async function expectToWork(properties, task, statements) {
  const host = await startLambdaHost();
  onTestFinished(host.stop);
  const { bundle } = await build([policy('none', 'false', { resources: ['pods'] })]);
  await publish(signed(host.store), 'stable', bundle, '2026-01-01T00:00:00Z');
  await putCluster(signed(host.store), 'prod', [TOKEN]);
  host.bucket.log.length = 0;

  const ownValues = { [BUCKET]: host.bucket.bucket, 'ed25519:…': TRUST.POSTERN_PUBLIC_KEYS };
  const variables = Object.entries(properties.Environment.Variables).map(([name, value]) => [
    name,
    ownValues[value] ?? value,
  ]);
  await host.deploy({ POSTERN_BUCKET: '', ...Object.fromEntries(variables) }, { ...properties, task });
  await host.warm();

  const headers = { 'content-type': 'application/json' };
  const { body } = await send(host, { method: 'POST', path: `${VALIDATE}?timeout=30s`, headers, body: review() });
  expect(JSON.parse(body)).toMatchObject({ response: { allowed: false } });
  await expect.poll(() => host.bucket.log.join()).toContain('PUT violations/');

  const may = (method, key) =>
    allows(statements, method === 'PUT' ? 's3:PutObject' : 's3:GetObject', `${BUCKET_ARN}/${key}`);
  expect(host.bucket.log.filter((line) => !may(...line.split(' ')))).toEqual([]);
  expect(allows(statements, 's3:ListBucket', BUCKET_ARN)).toBe(true);

  const writable = [...Object.values(FOLDERS), HEAD_KEY].filter((prefix) => may('PUT', prefix));
  expect(writable.sort()).toEqual([...prefixesFor('create')].sort());
}

it.skipIf(!python)('cfn-lint accepts the example for SAM', async () => {
  expect(await runIn(project, [join(python, 'cfn-lint'), 'template.yaml'])).toBe('');
});

it.skipIf(!runtime)('the example for SAM has a function that works', async () => {
  const { Properties } = parse(await readFile(join(project, 'template.yaml'), 'utf8')).Resources.Admission;

  expect(Properties.FunctionUrlConfig).toEqual({ AuthType: 'NONE' });
  await expectToWork(Properties, join(project, Properties.CodeUri), Properties.Policies[0].Statement);
});

// The CDK takes 190 MB.
it.skipIf(!runtime || !RUNS_ALL)('the example for the CDK synthesizes a function that works', async () => {
  const packages = await cachedFolder(resolve('node_modules/.cache', CDK.join()), (folder) =>
    runIn(folder, ['npm', 'install', '--prefix', folder, '--ignore-scripts', ...CDK], process.env),
  );
  await symlink(join(packages, 'node_modules'), join(project, 'node_modules'));
  await runIn(project, [process.execPath, 'stack.mjs'], { CDK_OUTDIR: 'out' });

  const template = JSON.parse(await readFile(join(project, 'out/postern.template.json'), 'utf8'));
  const propertiesOf = (type) => Object.values(template.Resources).find(({ Type }) => Type === type).Properties;
  const lambda = propertiesOf('AWS::Lambda::Function');
  const { Statement } = resolved(propertiesOf('AWS::IAM::Policy').PolicyDocument, { 'AWS::Partition': 'aws' });

  expect(propertiesOf('AWS::Lambda::Url').AuthType).toBe('NONE');
  await expectToWork(lambda, join(project, `out/asset.${lambda.Code.S3Key.replace('.zip', '')}`), Statement);
});
