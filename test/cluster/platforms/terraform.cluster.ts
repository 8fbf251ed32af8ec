/**
 * The example of docs/deploy/aws.md, with the real OpenTofu and AWS provider against moto. Its roles then go into the gateway that checks
 * the calls of the production test. Each test goes on from the one before.
 */

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { ACCOUNT, allows, resolved, roleIn } from '../../fleet/scaffold/iam.ts';
import { packageLambda, runIn } from '../../fleet/scaffold/packaged.ts';
import { condaPrograms } from '../../support/conda.ts';
import { readPage } from '../../support/documentation.ts';
import { GO_SETTINGS } from '../../support/go-settings.ts';
import { runPostern } from '../../support/run-postern.ts';
import { NODE } from '../../support/short-lived-node.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { awsPrograms, REGION, startAccount } from './aws-account.ts';

const [conda, python] = await Promise.all([
  condaPrograms('opentofu=1.11.5', 'terraform-provider-aws=6.46.0'),
  awsPrograms(),
]);
const BUCKET = 'my-postern-bundles';
const STACK = 'staging-postern-dev';
let [folder, account, resources] = [];
const at = (path) => join(folder, path);

const tofu = (...args) =>
  runIn(folder, [join(conda, 'tofu'), ...args, '-no-color'], {
    ...account.as('admin'),
    ...GO_SETTINGS,
    // For S3 Control, the provider puts the account's ID before the host. With a proxy it looks up no name, and stays on this machine.
    HTTP_PROXY: account.url,
    HTTPS_PROXY: account.url,
    TF_CLI_CONFIG_FILE: at('tofurc'),
  });
const attributesOf = (type) =>
  resources.filter((one) => one.type === type).flatMap(({ instances }) => instances.map((one) => one.attributes));

/** As the provider has read it back from the account. */
function role(suffix) {
  const { name, arn, assume_role_policy } = attributesOf('aws_iam_role').find(
    (one) => one.name === `${STACK}-${REGION}-${suffix}`,
  );
  const rights = attributesOf('aws_iam_role_policy_attachment')
    .filter((one) => one.role === name)
    .map(({ policy_arn }) => attributesOf('aws_iam_policy').find((one) => one.arn === policy_arn))
    .flatMap(({ policy }) => JSON.parse(policy).Statement);
  return { arn, trust: JSON.parse(assume_role_policy).Statement, rights };
}

describe.skipIf(!conda || !python)('the Terraform module (needs micromamba and Python)', { shuffle: false }, () => {
  beforeAll(async () => {
    folder = temporaryFolder('terraform');
    account = await startAccount(python);
    await runPostern(['init', at('admission'), '--gitops', '--name=staging', `--store=s3://${BUCKET}/fleet`]);
    const [, example] = /```hcl\n(.*?)```/s.exec(readPage('docs/deploy/aws.md'));
    const module = example.replace('"main"', '"trunk"\nname = "staging"\nprefix = "fleet/"');
    await writeFile(at('main.tf'), `provider "aws" {\ns3_use_path_style = true\n}\n${module}`);
    // An override needs no registry, and spares each command the checksum of a program of 1.3 GB.
    const provider = join(conda, '../plugins/registry.terraform.io/hashicorp/aws/6.46.0');
    const platform = `${process.platform}_${process.arch === 'x64' ? 'amd64' : process.arch}`;
    await writeFile(
      at('tofurc'),
      `provider_installation {\ndev_overrides {\n"hashicorp/aws" = "${provider}/${platform}"\n}\n}\n`,
    );
    await tofu('get');
    await tofu('apply', '-auto-approve');
    ({ resources } = JSON.parse(await readFile(at('terraform.tfstate'), 'utf8')));
  });
  afterAll(async () => {
    account?.stop();
  });

  it('a second plan is empty', async () => {
    expect(await tofu('plan')).toContain('No changes');
  });

  it.each(['ReadRole', 'WriteRole'])('%s trusts and allows the same as that of the template', async (name) => {
    const { trust, rights } = roleIn(parse(await readFile('deploy/aws/github.yaml', 'utf8')), name, {
      Bucket: BUCKET,
      Prefix: 'fleet/',
      Repository: 'my-org/gitops',
      Branch: 'trunk',
      Environment: 'staging-postern',
      FunctionStack: STACK,
      'AWS::Region': REGION,
    });
    expect([role(name).trust, new Set(role(name).rights)]).toEqual([trust, new Set(rights)]);
  });

  it('the gateway lets one role publish, and the two others only read that', async () => {
    const run = (name, command) => runIn(at('admission'), [NODE, 'postern/postern.mjs', command], account.as(name));
    for (const name of ['WriteRole', 'ReadRole', 'lambdaRole']) account.roles.set(name, role(name).rights);
    // The bucket's policy refuses all calls without TLS, which moto does not have here.
    await expect(run('WriteRole', 'history')).rejects.toThrow(/denied|403/i);
    await runIn(
      folder,
      [join(python, 'aws'), 's3api', 'delete-bucket-policy', '--bucket', BUCKET],
      account.as('admin'),
    );
    for (const name of ['ReadRole', 'lambdaRole']) {
      await expect(run(name, 'publish')).rejects.toThrow(/denied|403/i);
      expect(account.refused.splice(0)[0]).toContain(`${name} s3:PutObject`);
    }
    await run('WriteRole', 'publish');
    for (const name of ['ReadRole', 'lambdaRole']) expect(await run(name, 'history')).toMatch(/^\W*1\s/m);
    expect(account.refused).toEqual([]);
  });

  it("serverless.yml then makes nothing in IAM, and the function's role has the rights that the file lists", async () => {
    const text = await readFile(at('admission/serverless.yml'), 'utf8');
    await writeFile(at('admission/serverless.yml'), text.replace('# role:', 'role:'));
    const made = await packageLambda(at('admission'), { AWS_REGION: REGION });
    expect(Object.values(made).filter(({ Type }) => Type.startsWith('AWS::IAM'))).toEqual([]);
    const { arn, rights } = role('lambdaRole');
    const parameters = { 'AWS::AccountId': ACCOUNT, 'AWS::StackName': STACK, 'AWS::Region': REGION };
    expect(resolved(made.AdmissionLambdaFunction.Properties.Role, parameters)).toBe(arn);
    expect(allows(role('WriteRole').rights, 'iam:PassRole', arn)).toBe(true);

    const { provider } = JSON.parse(await readFile(at('admission/.serverless/serverless-state.json'), 'utf8')).service;
    // osls turns each action into a list. The last statement is for the logs.
    const listed = rights.slice(0, -1).map((one) => ({ ...one, Action: [one.Action].flat() }));
    expect(listed).toEqual(resolved(provider.iam.role.statements, parameters));
    const group = `arn:aws:logs:${REGION}:${ACCOUNT}:log-group:${made.AdmissionLogGroup.Properties.LogGroupName}`;
    expect(allows(rights, 'logs:PutLogEvents', `${group}:log-stream:a`)).toBe(true);
  });
});
