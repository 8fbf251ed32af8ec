/** The calls of the AWS CLI that the setup script and the manual make. */
import { byCommand } from './stand-ins.ts';

const roleArn = (name) => `arn:aws:iam::123456789012:role/${name}`;

/** `stacks` has the parameters of each stack, or the `StackStatus` of a failed one, `functions` the variables of each function, and `roles` names of Terraform's roles. */
export const emptyAccount = (url) => ({ url, stacks: {}, functions: {}, roles: [], hasProvider: false });

/** `onStack` gets the call and the parameters of each deployment. */
export function awsCli(account, onStack = () => undefined) {
  /** What the call's query compares a field with. */
  const asked = ({ flag }, field) => new RegExp(`${field}=='([^']+)'`).exec(flag('--query'))?.[1];
  return byCommand({
    // The digits of a profile or key are its account. The CLI prefers exported keys to AWS_PROFILE.
    'sts get-caller-identity': ({ flag, env }) =>
      /\d{12}/.exec(flag('--profile') ?? env.AWS_ACCESS_KEY_ID ?? env.AWS_PROFILE)?.[0] ?? '123456789012',
    'cloudformation deploy': (call) => {
      const parameters = Object.fromEntries(call.args.filter((one) => one.includes('=')).map((one) => one.split('=')));
      if (account.stacks[call.flag('--stack-name')]?.StackStatus) throw new Error('it can not be updated');
      account.stacks[call.flag('--stack-name')] = parameters;
      return onStack(call, parameters);
    },
    'cloudformation describe-stacks': (call) => {
      const [name, output] = [asked(call, 'StackName'), asked(call, 'OutputKey')];
      const stack = account.stacks[name];
      if (call.flag('--query').endsWith('.StackStatus')) return stack && (stack.StackStatus ?? 'CREATE_COMPLETE');
      return stack && (output ? roleArn(`${name}-${output}`) : stack[asked(call, 'ParameterKey')]);
    },
    'cloudformation delete-stack': ({ flag }) => void delete account.stacks[flag('--stack-name')],
    'cloudformation wait stack-delete-complete': () => '',
    's3api head-bucket': ({ flag }) => {
      if (!Object.values(account.stacks).some(({ Bucket }) => Bucket === flag('--bucket'))) throw new Error('404');
    },
    'lambda list-functions': (call) => {
      const variables = account.functions[asked(call, 'FunctionName')];
      return variables && `${variables.POSTERN_BUCKET}/${variables.POSTERN_PREFIX ?? ''}`;
    },
    'lambda get-function-url-config': () => {
      if (account.lacksUrls) throw new Error('Unable to determine service/operation name to be authorized');
      return `${account.url}\n`;
    },
    'kms describe-key': ({ flag }) => `arn:aws:kms:${flag('--region')}:123456789012:key/1`,
    'iam list-roles': (call) => account.roles.filter((one) => one === asked(call, 'RoleName')).map(roleArn)[0],
    'iam list-open-id-connect-providers': () => (account.hasProvider ? '/token.actions.githubusercontent.com' : ''),
    'iam create-open-id-connect-provider': () => {
      if (account.hasProvider) throw new Error('EntityAlreadyExists');
      account.hasProvider = true;
    },
  });
}
