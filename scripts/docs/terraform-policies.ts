/** The policies of the Terraform module. They are written once, in the CloudFormation templates and serverless.yml, and are copied from there. */
import { readFile } from 'node:fs/promises';
import { parse, stringify } from 'yaml';

export const TERRAFORM_POLICIES = 'deploy/terraform/policies.yaml.tftpl';

/** Variables of the templates that have another form in the module. Parameters keep their names. */
const VARIABLES: readonly (readonly [string, string])[] = [
  [`\${AWS::`, `\${`],
  [`\${Store.Arn}`, `arn:aws:s3:::\${Bucket}`],
  [`\${self:custom.root}/`, `\${Bucket}/\${Prefix}`],
  [`\${self:custom.bucket}`, `\${Bucket}`],
];

/** osls adds these two to the role that it makes, so serverless.yml does not have them. */
const TRUST_LAMBDA = { Effect: 'Allow', Principal: { Service: 'lambda.amazonaws.com' }, Action: 'sts:AssumeRole' };
const WRITE_LOGS = {
  Effect: 'Allow',
  Action: ['logs:CreateLogStream', 'logs:PutLogEvents'],
  Resource: `arn:aws:logs:\${Region}:\${AccountId}:log-group:/aws/lambda/\${FunctionStack}-admission:*`,
};

/** The text of that file, for Terraform's `templatefile`. Scripts and tests run in the root of the repository. */
export async function terraformPolicies(): Promise<string> {
  const paths = ['deploy/aws/bucket.yaml', 'deploy/aws/github.yaml', 'serverless.yml'];
  const [bucket, github, serverless] = await Promise.all(
    paths.map(async (path) => parse(await readFile(path, 'utf8'), asInterpolation)),
  );
  const { Reading, ReadRole, WriteRole, Signing } = github.Resources;
  const inline: readonly { PolicyName: string; PolicyDocument: object }[] = WriteRole.Properties.Policies;
  const policies = {
    trust: {
      function: documentOf([TRUST_LAMBDA]),
      read: ReadRole.Properties.AssumeRolePolicyDocument,
      write: WriteRole.Properties.AssumeRolePolicyDocument,
    },
    rights: {
      function: documentOf(serverless.provider.iam.role.statements),
      logs: documentOf([WRITE_LOGS]),
      reading: Reading.Properties.PolicyDocument,
      ...Object.fromEntries(inline.map((one) => [one.PolicyName, one.PolicyDocument])),
    },
    signing: Signing.Properties.PolicyDocument.Statement,
    only_tls: bucket.Resources.OnlyTls.Properties.PolicyDocument,
    lifecycle: bucket.Resources.Store.Properties.LifecycleConfiguration.Rules,
  };
  const text = stringify(policies, {
    defaultStringType: 'QUOTE_DOUBLE',
    defaultKeyType: 'PLAIN',
    indentSeq: false,
    lineWidth: 0,
  });
  const head = `# Made by \`npm run docs\` from ${paths.join(', ')}, which give the reasons. Do not edit.\n`;
  return head + VARIABLES.reduce((all, [from, to]) => all.replaceAll(from, () => to), text);
}

function documentOf(Statement: readonly object[]): object {
  return { Version: '2012-10-17', Statement };
}

/** Turns the functions of CloudFormation into text: `{Ref: Bucket}` becomes `${Bucket}`. */
function asInterpolation(_key: unknown, value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if ('Fn::Sub' in value) return value['Fn::Sub'];
  if ('Fn::GetAtt' in value) return `\${${[value['Fn::GetAtt']].flat().join('.')}}`;
  return 'Ref' in value ? `\${${value.Ref}}` : value;
}
