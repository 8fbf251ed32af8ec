/** What `postern init` writes, as the tools of the platforms read it. */

import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { unzipSync } from 'fflate';
import { beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { sendFacts } from '#fleet/operations';
import { prefixesFor } from '#runtime/bundle';
import { FOLDERS, retiredKey } from '#runtime/bundle/keys.ts';
import { createAuditor, sendProbe } from '#sender';
import { TERRAFORM_POLICIES, terraformPolicies } from '../../../scripts/docs/terraform-policies.ts';
import { awsPrograms } from '../../cluster/platforms/aws-account.ts';
import { condaPrograms } from '../../support/conda.ts';
import { policy } from '../../support/fixtures/manifests.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { createWorld } from '../operations/world.ts';
import { ACCOUNT, allows, roleIn } from './iam.ts';
import { runJob } from './job.ts';
import { packageLambda, runIn, TEMPLATE } from './packaged.ts';

const linters = await condaPrograms('actionlint=1.7.12', 'shellcheck=0.11.0');
const zizmor = await condaPrograms('zizmor=1.23.1');
// From PyPI: conda-forge's builds of cfn-lint (1.46.0, 1.47.1) do not start.
const python = await awsPrograms();
const parent = temporaryFolder('templates');
const at = (path) => join(parent, path);
const read = (path) => readFile(at(path), 'utf8');
const FLAGS = {
  folder: [],
  aws: ['--store', 's3://bundles/fleet/'],
  cloudflare: ['--store', 'r2://0123456789abcdef.eu/bundles', '--url', 'https://postern.example.com'],
  gitops: ['--store', 's3://bundles', '--gitops'],
  'gitops-cloudflare': ['--store', 'r2://0123456789abcdef/bundles', '--gitops'],
  google: ['--store', 'gs://bundles', '--gitops'],
  azure: ['--store', 'azblob://account/bundles', '--gitops', '--url', 'https://postern.internal'],
  private: ['--store', 's3://bundles', '--url', 'https://postern.internal'],
  chart: ['--store', 's3://bundles', '--url', 'https://postern.postern.svc'],
};
const WORKFLOW = '.github/workflows/policies.yml';
const printed = {};

beforeAll(async () => {
  for (const [name, flags] of Object.entries(FLAGS)) {
    const { out } = await runPostern(['init', at(name), ...flags]);
    printed[name] = out;
  }
  await runPostern(['init', at('gitlab'), '--store=s3://bundles', '--ci=gitlab']);
  await mkdir(at('shared/.git'), { recursive: true });
  for (const name of ['production', 'staging'])
    await runPostern(['init', at(`shared/${name}`), '--store', `s3://${name}`, '--gitops']);
}, 60_000);

it.skipIf(!linters).each([...Object.keys(FLAGS), 'shared'])('actionlint accepts the workflow for %s', async (name) => {
  // This version is older than `queue`, which GitHub has had since May 2026.
  const flags = ['-ignore=unexpected key "queue"', `-shellcheck=${join(linters, 'shellcheck')}`];
  expect(await runIn(at(name), [join(linters, 'actionlint'), ...flags, WORKFLOW])).toBe('');
});

it.skipIf(!zizmor)('zizmor finds nothing, also when it is pedantic', async () => {
  const files = [
    ...Object.keys(FLAGS).map((name) => `${name}/${WORKFLOW}`),
    'shared/.github/workflows/policies-staging.yml',
  ];
  const command = [join(zizmor, 'zizmor'), '--offline', '--pedantic', '--strict-collection', ...files];
  expect(await runIn(parent, command)).toContain('No findings');
});

it('the Terraform module has the policies of the templates; `npm run docs` copies them', async () => {
  expect(await readFile(TERRAFORM_POLICIES, 'utf8')).toBe(await terraformPolicies());
});

it.skipIf(!linters)('shellcheck accepts the scripts', async () => {
  const line = `${join(linters, 'shellcheck')} --external-sources postern/*/*.sh`;
  expect(await runIn(at('gitops'), ['sh', '-c', line])).toBe('');
});

it.each(Object.keys(FLAGS))('the workflow for %s pins each action, and no script has an expression', async (name) => {
  const steps = Object.values(parse(await read(`${name}/${WORKFLOW}`)).jobs).flatMap((job) => job.steps);
  expect(steps.filter(({ uses }) => uses && !/@[\da-f]{40}$/.test(uses))).toEqual([]);
  expect(steps.filter(({ run }) => run?.includes('${{'))).toEqual([]);
});

it('without a region, the function is not packaged for a guessed one', { timeout: 120_000 }, async () => {
  await expect(packageLambda(at('gitops'))).rejects.toThrow('provider.region');
});

describe('AWS, with every optional setting', () => {
  let resources = {};
  beforeAll(async () => {
    const text = await read('aws/serverless.yml');
    await writeFile(
      at('aws/serverless.yml'),
      text.replace(/# (?=(reservedConcurrency|vpc|Subscription|POSTERN_REGISTRY_AUTH_SECRET|- \{Effect):)/g, ''),
    );
    resources = await packageLambda(at('aws'), { AWS_REGION: 'us-west-2' });
  }, 120_000);

  it.skipIf(!python)('cfn-lint accepts all templates', { timeout: 120_000 }, async () => {
    const others = ['bucket', 'github', 'facts-sender', 'server'].map((name) => `postern/aws/${name}.yaml`);
    others.push(at('gitlab/postern/aws/gitlab.yaml'));
    expect(await runIn(at('aws'), [join(python, 'cfn-lint'), TEMPLATE, ...others])).toBe('');
  });

  it('has the region of the environment, the concurrency and the VPC', async () => {
    expect(JSON.parse(await read('aws/.serverless/serverless-state.json')).service.provider.region).toBe('us-west-2');
    expect(resources.AdmissionLambdaFunction.Properties).toMatchObject({
      ReservedConcurrentExecutions: 100,
      VpcConfig: { SubnetIds: [expect.any(String), expect.any(String)] },
    });
  });

  it("drops Lambda's own lines, and keeps lines without a level, which feed the alarms", () => {
    expect(resources.AdmissionLambdaFunction.Properties.LoggingConfig).toEqual({
      LogFormat: 'JSON',
      SystemLogLevel: 'WARN',
      ApplicationLogLevel: 'INFO',
    });
  });

  it('each metric of a failure has an alarm', () => {
    const alarms = Object.values(resources).filter(({ Properties }) => Properties?.Namespace === 'postern');
    expect(alarms.map(({ Properties }) => Properties.MetricName).sort()).toEqual([
      'Errors',
      'Refused',
      'StoreFailures',
      'Undecided',
    ]);
  });

  it('the role reaches the prefix, and the secret that the printed step creates', () => {
    const role = JSON.stringify(resources.IamRoleLambdaExecution);
    expect(new Set(role.match(/(?<=s3:::)[^"]+/g))).toEqual(
      new Set(['bundles', 'bundles/fleet/*', ...prefixesFor('create').map((prefix) => `bundles/fleet/${prefix}*`)]),
    );
    expect(role).toContain(`:secret:${/--name (\S+)/.exec(printed.aws)[1]}-??????"`);
  });

  it('the role reads retired routings and what attestors need, and writes no document', () => {
    const { rights } = roleIn({ Resources: resources }, 'IamRoleLambdaExecution', { 'AWS::Region': 'us-west-2' });
    const logins = resources.AdmissionLambdaFunction.Properties.Environment.Variables.POSTERN_REGISTRY_AUTH_SECRET;
    const repository = `arn:aws:ecr:eu-west-1:${ACCOUNT}:repository/shop/web`;
    const calls = [
      ['s3:GetObject', `arn:aws:s3:::bundles/fleet/${retiredKey('prod', 'a')}`, true],
      ['s3:PutObject', `arn:aws:s3:::bundles/fleet/${retiredKey('prod', 'a')}`, false],
      ['secretsmanager:GetSecretValue', `arn:aws:secretsmanager:us-west-2:${ACCOUNT}:secret:${logins}-a1B2c3`, true],
      ['ecr:GetAuthorizationToken', '*', true],
      ['ecr:BatchGetImage', repository, true],
      ['ecr:GetDownloadUrlForLayer', repository, true],
      ['ecr:PutImage', repository, false],
    ];
    expect(calls.map(([action, resource]) => [action, resource, allows(rights, action, resource)])).toEqual(calls);
  });

  it.each(Object.values(FOLDERS))('the role writes %s only if clusters may', (folder) => {
    const { rights } = roleIn({ Resources: resources }, 'IamRoleLambdaExecution', { 'AWS::Region': 'us-west-2' });
    const may = (action) => allows(rights, action, `arn:aws:s3:::bundles/fleet/${folder}a`);
    expect([may('s3:GetObject'), may('s3:PutObject')]).toEqual([true, prefixesFor('create').includes(folder)]);
  });

  it('no private key is in the template, the state or the archive', async () => {
    for (const name of [TEMPLATE, '.serverless/serverless-state.json'])
      expect(await read(`aws/${name}`)).not.toContain('PRIVATE KEY');
    expect(Object.keys(unzipSync(await readFile(at('aws/.serverless/admission.zip'))))).toEqual([
      'postern/lambda/ecr.mjs',
      'postern/lambda/index.mjs',
      'postern/lambda/sdk-extras.mjs',
      'postern/lambda/sigstore.mjs',
    ]);
  });
});

it('behind a load balancer there is no function URL, and new code changes only what the workflow may deploy', async () => {
  const listener = `arn:aws:elasticloadbalancing:us-west-2:${ACCOUNT}:listener/app/own/50dc6c495c0c9188/f2f7dc8efc522ab2`;
  const settings = await read('private/serverless.yml');
  await writeFile(
    at('private/serverless.yml'),
    settings.replace('# events', 'events').replace('<arn>', listener).replace('<host>', 'postern.internal'),
  );
  const before = await packageLambda(at('private'), { AWS_REGION: 'us-west-2' });

  await writeFile(at('private/postern/lambda/index.mjs'), 'a new version');
  const after = await packageLambda(at('private'), { AWS_REGION: 'us-west-2' });

  const types = Object.values(after).map(({ Type }) => Type);
  const changed = Object.keys(after).filter((name) => JSON.stringify(after[name]) !== JSON.stringify(before[name]));
  expect(types).toContain('AWS::ElasticLoadBalancingV2::TargetGroup');
  expect(types).not.toContain('AWS::Lambda::Url');
  expect(changed).toEqual(['AdmissionLambdaFunction']);
});

it.each([
  ['team/sub/fleet:ref_type:branch:ref:main', ['Read', 'Write']],
  ['team/sub/fleet:ref_type:branch:ref:main-2', ['Read']],
  ['team/sub/fleet:ref_type:tag:ref:main', []],
  ['team/sub/fleet-2:ref_type:branch:ref:main', []],
])('on GitLab, the subject %s gets the roles %j', async (subject, expected) => {
  const template = parse(await read('gitlab/postern/aws/gitlab.yaml'));
  const claims = { 'gitlab.com:aud': 'sts.amazonaws.com', 'gitlab.com:sub': `project_path:${subject}` };
  const trustOf = (name) => roleIn(template, `${name}Role`, { Repository: 'team/sub/fleet' }).trust;

  expect(
    ['Read', 'Write'].filter((name) => allows(trustOf(name), 'sts:AssumeRoleWithWebIdentity', '*', claims)),
  ).toEqual(expected);
});

it('in each cloud, the central server may write exactly what clusters send', async () => {
  const { rights } = roleIn(parse(await read('aws/postern/aws/server.yaml')), 'ServerRole', { Bucket: 'bundles' });
  const writable = Object.values(FOLDERS).filter((folder) =>
    allows(rights, 's3:PutObject', `arn:aws:s3:::bundles/${folder}a`),
  );
  expect(new Set(writable)).toEqual(new Set(prefixesFor('create')));

  for (const page of ['google-cloud', 'azure']) {
    const [, folders] = /for folder in (.*?);/.exec(await readFile(`docs/deploy/${page}.md`, 'utf8'));
    expect(new Set(folders.split(' ').map((name) => `${name}/`))).toEqual(new Set(writable));
  }
});

describe('the roles of the workflow', () => {
  async function rolesThat(Repository, permits, more = {}) {
    const template = parse(await read('aws/postern/aws/github.yaml'));
    const parameters = { Bucket: 'bundles', Prefix: 'fleet/', Repository, 'AWS::Region': 'us-west-2', ...more };
    return ['Read', 'Write'].filter((name) => permits(roleIn(template, `${name}Role`, parameters)));
  }

  it.each([
    ['org/fleet', 'org/fleet:pull_request', 'org/fleet', ['Read']],
    ['org/fleet', 'org/fleet:environment:production', 'org/fleet', ['Write']],
    ['org/fleet', 'org@1/fleet@2:pull_request', 'org/fleet', ['Read']],
    ['org/fleet', 'org@1/fleet@2:ref:refs/heads/main', 'org/fleet', ['Read']],
    ['org/fleet', 'org@1/fleet@2:environment:production', 'org/fleet', ['Write']],
    ['org/fleet', 'org@1/fleet@2:ref:refs/heads/next', 'org/fleet', []],
    ['org/fleet', 'org@1/fleet@2:environment:test', 'org/fleet', []],
    ['org/fleet', 'org@1/other@3:pull_request', 'org/other', []],
    ['org/fleet', 'other@4/fleet@5:environment:production', 'other/fleet', []],
    ['org@1/fleet@2', 'org@1/fleet@2:environment:production', 'org/fleet', ['Write']],
    ['org@1/fleet@2', 'org@1/fleet@6:environment:production', 'org/fleet', []],
  ])('for %s, the subject repo:%s of %s gets %j', async (parameter, subject, repository, expected) => {
    const claims = Object.entries({ aud: 'sts.amazonaws.com', sub: `repo:${subject}`, repository });
    const context = Object.fromEntries(
      claims.map(([key, value]) => [`token.actions.githubusercontent.com:${key}`, value]),
    );
    const trusts = ({ trust }) => allows(trust, 'sts:AssumeRoleWithWebIdentity', '*', context);
    expect(await rolesThat(parameter, trusts)).toEqual(expected);
  });

  it('only the role that writes reads a signing key from Secrets Manager', async () => {
    const secret = `arn:aws:secretsmanager:us-west-2:${ACCOUNT}:secret:postern/bundles/fleet/signing-key-a1B2c3`;
    const reads = ({ rights }) => allows(rights, 'secretsmanager:GetSecretValue', secret);
    expect(await rolesThat('org/fleet', reads)).toEqual(['Write']);
  });

  it('only the role that writes signs with a key in KMS, and only with the one that is given', async () => {
    const SigningKeyArn = `arn:aws:kms:us-west-2:${ACCOUNT}:key/1`;
    const signsWith = (key) => (role) => allows(role.rights, 'kms:Sign', key);

    expect(await rolesThat('org/fleet', signsWith(SigningKeyArn), { SigningKeyArn })).toEqual(['Write']);
    expect(await rolesThat('org/fleet', signsWith(`${SigningKeyArn}0`), { SigningKeyArn })).toEqual([]);
    expect(await rolesThat('org/fleet', signsWith(SigningKeyArn))).toEqual([]);
  });

  it.each(Object.values(FOLDERS))('both read %s, and one writes it', async (folder) => {
    const may = (action) => (role) => allows(role.rights, action, `arn:aws:s3:::bundles/fleet/${folder}a`);
    expect(await rolesThat('org/fleet', may('s3:GetObject'))).toEqual(['Read', 'Write']);
    expect(await rolesThat('org/fleet', may('s3:PutObject'))).toEqual(['Write']);
  });
});

it('the policy of a facts sender allows exactly what a sender does', async () => {
  const world = await createWorld();
  await world.publish([policy('a', 'namespaceObject != null')]);
  await world.connect('prod', { facts: 'snapshot', sender: true, inventory: true });
  const used = new Set();
  for (const [name, call] of Object.entries(world.store))
    world.store[name] = (key, ...rest) => {
      used.add(`s3:${name === 'get' ? 'Get' : 'Put'}Object ${key}`);
      return call(key, ...rest);
    };
  await sendFacts(world.fleet(), 'prod');
  await sendProbe(world.fleet(), 'prod');
  await createAuditor(world.fleet(), 'prod')();
  const { Statement } = parse(await read('aws/postern/aws/facts-sender.yaml')).Resources.Sender.Properties
    .PolicyDocument;
  const keyOf = (resource) => resource['Fn::Sub'].replace(/.*Prefix\}/, '').replace(/\$\{Cluster\}/, 'prod');
  const allowed = Statement.flatMap(({ Action, Resource }) =>
    [Action]
      .flat()
      .filter((action) => action.endsWith('Object'))
      .flatMap((action) => [Resource].flat().map((one) => `${action} ${keyOf(one)}`)),
  );
  const patterns = [...used].map((one) => one.replace(/ (channels|bundles)\/.*/, ' $1/*'));
  expect(new Set(patterns)).toEqual(new Set(allowed));
});

describe('Cloudflare', () => {
  it('the Worker writes to the dataset that wrangler.toml binds and the alarm job queries', async () => {
    const config = await read('cloudflare/wrangler.toml');
    const [, binding, dataset] = /binding = "(\w+)"\ndataset = "(\w+)"/.exec(config);
    const variables = Object.fromEntries([...config.matchAll(/^(POSTERN_\w+) = "(.*)"/gm)].map((one) => one.slice(1)));
    const points = [];
    const { default: worker } = await import('../../../functions/worker.ts');
    const request = new Request('https://postern.test/v1/clusters/prod/token/validate', { method: 'POST' });
    await worker.fetch(
      request,
      { ...variables, [binding]: { writeDataPoint: (point) => points.push(point) } },
      { waitUntil: () => undefined },
    );
    expect(points[0].blobs[0]).toBe('StoreFailures');
    const { stdout } = runJob('alarm', { programs: 'curl() { echo "$@"; }', env: { CLOUDFLARE_API_TOKEN: 'a' } });
    expect(stdout).toMatch(new RegExp(`FROM ${dataset}\\s.*blob1 = '${points[0].blobs[0]}'`));
  });

  it.each([
    [undefined, 0, "INTERVAL '2' HOUR"],
    ['13', 0, "INTERVAL '13' HOUR"],
    ['13h', 2, 'POSTERN_ALARM_HOURS must be a number'],
  ])('with POSTERN_ALARM_HOURS=%s, the alarm job exits with %i, and has "%s"', (hours, code, text) => {
    const env = { CLOUDFLARE_API_TOKEN: 'a', POSTERN_ALARM_HOURS: hours };

    const { status, stderr } = runJob('alarm', { programs: 'curl() { echo "$@" >&2; }', env });

    expect([status, stderr]).toEqual([code, expect.stringContaining(text)]);
  });

  it.each([
    ['wrangler.toml', 'postern-store'],
    ['wrangler.store.toml', 'bundles (eu)'],
  ])('%s binds %s', { timeout: 120_000 }, async (config, bound) => {
    const out = await runIn(at('cloudflare'), ['wrangler', 'deploy', '--dry-run', '--config', config]);
    expect(out).toContain(`env.BUNDLES (${bound})`);
    expect(out).not.toContain('Unexpected fields');
  });

  it.each([
    ['no rows', 'true', 'passes'],
    ['a row', `echo '{"metric":"Undecided"}'`, 'fails'],
    ['an error', 'exit 22', 'fails'],
  ])('the alarm job, when the query gives %s', async (_, script, expected) => {
    await mkdir(at('bin'), { recursive: true });
    await writeFile(at('bin/curl'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    const [{ run }] = parse(await read(`cloudflare/${WORKFLOW}`)).jobs.doctor.steps.slice(-1);
    const ran = runIn(at('cloudflare'), ['/bin/bash', '--norc', '-ec', run], {
      PATH: `${at('bin')}:${process.env.PATH}`,
      CLOUDFLARE_API_TOKEN: 'a',
    });
    expect(
      await ran.then(
        () => 'passes',
        () => 'fails',
      ),
    ).toBe(expected);
  });
});
