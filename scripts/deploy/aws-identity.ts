/**
 * Finds the AWS account of a deployment. Its three tools choose their credentials by different rules. With AWS_PROFILE
 * and exported keys, for example, the AWS CLI takes the keys, while osls and the SDK take the profile. The checks would
 * then look into one account, and the deployment would change another. deploy/setup/aws.sh has the same rules.
 */
import type { Missing } from './cloud.ts';
import type { Shell } from './shell.ts';

/** Credentials that a tool can choose. With neither a profile nor keys, they are those of the default chain. */
interface Source {
  /** What the user has set. */
  readonly setting: string;
  readonly profile?: string;
  /** The start of the variables' names, such as `AWS_DEV` for AWS_DEV_ACCESS_KEY_ID. */
  readonly keysPrefix?: string;
}

export interface Login {
  readonly account: string;
  readonly warnings: readonly string[];
}

/** The fields of `provider` in serverless.yml by which osls chooses credentials. */
interface Provider {
  readonly stage?: string;
  readonly profile?: string;
}

const DEFAULT_CHAIN: Source = { setting: 'the default profile' };

/** What the AWS CLI prints when it gets no response (botocore, exceptions.py). */
const NO_CONNECTION =
  /Could not connect to the endpoint|(?:Connect|Read) timeout|connect to proxy|SSL validation failed/;

/** With `checksStoreKey`, POSTERN_STORE_ACCESS_KEY_ID must be of the same account too. */
export function findLogin(shell: Shell, provider: Provider, checksStoreKey: boolean): Login | Missing {
  const { cli, osls, sdk } = chooseSources(shell.env, provider, checksStoreKey);

  // Before any call, because the CLI would ask for the code.
  const mfaProfile = [...new Set([osls, sdk])].map(profileOf).find((profile) => profile && needsMfa(shell, profile));
  if (mfaProfile) return { missing: [describeMfa(mfaProfile)] };

  const callers: { readonly setting: string; readonly account: string; readonly arn: string }[] = [];
  for (const source of new Set([cli, osls, sdk])) {
    const { isOk, out, errors } = askCaller(shell, source, source === cli);
    if (!isOk) return { missing: [describeFailedLogin(source, source === cli, errors)] };

    const [account = '', arn = ''] = out.split(/\s+/);
    callers.push({ setting: source.setting, account, arn });
  }

  const accounts = new Set(callers.map(({ account }) => account));
  if (accounts.size > 1) {
    const uses = callers.map(({ setting, account }) => `${setting} is for ${account}`).join(', and ');
    return { missing: [`one AWS account, but ${uses}. Its tools would choose differently: keep only one setting`] };
  }

  // The SDK does not read that variable, and would sign in as `default`.
  if (sdk.setting === 'AWS_DEFAULT_PROFILE' && sdk.profile) shell.export({ AWS_PROFILE: sdk.profile });

  const identities = callers.map(({ setting, arn }) => `${arn} (${setting})`).join(' and ');
  const hasOneIdentity = new Set(callers.map(({ arn }) => arn)).size === 1;
  return {
    account: [...accounts].join(),
    warnings: hasOneIdentity
      ? []
      : [`the tools sign in as ${identities}: keep only one setting, or give each the rights`],
  };
}

/** The order of osls is in its lib/aws/credentials.js. Tools that choose the same credentials get the same object. */
function chooseSources(
  env: Shell['env'],
  provider: Provider,
  checksStoreKey: boolean,
): Readonly<Record<'cli' | 'osls' | 'sdk', Source>> {
  const profileIn = (setting: string, profile = env[setting]): Source | undefined =>
    profile ? { setting, profile } : undefined;
  const keysIn = (keysPrefix: string): Source | undefined =>
    env[`${keysPrefix}_ACCESS_KEY_ID`] && env[`${keysPrefix}_SECRET_ACCESS_KEY`]
      ? { setting: `${keysPrefix}_ACCESS_KEY_ID`, keysPrefix }
      : undefined;

  const [keys, profile, defaultProfile] = [keysIn('AWS'), profileIn('AWS_PROFILE'), profileIn('AWS_DEFAULT_PROFILE')];
  const stagePrefix = `AWS_${(provider.stage ?? 'dev').toUpperCase()}`;
  const ofStage = profileIn(`${stagePrefix}_PROFILE`) ?? keysIn(stagePrefix);
  // Only osls can resolve a variable in that field.
  const fixedProfile = provider.profile?.includes('${') ? undefined : provider.profile;
  const ofProvider = profileIn('`provider.profile` in serverless.yml', fixedProfile);
  const storeKey = checksStoreKey ? keysIn('POSTERN_STORE') : undefined;

  // Which of the two profiles the CLI takes depends on its version. So it is always asked without `--profile`.
  return {
    cli: keys ?? defaultProfile ?? profile ?? DEFAULT_CHAIN,
    osls: ofStage ?? profile ?? keys ?? ofProvider ?? defaultProfile ?? DEFAULT_CHAIN,
    sdk: storeKey ?? profile ?? keys ?? defaultProfile ?? DEFAULT_CHAIN,
  };
}

function profileOf({ profile, keysPrefix }: Source): string | undefined {
  return keysPrefix ? undefined : (profile ?? 'default');
}

/** Whether the profile, or one that it takes credentials from, assumes a role with a code. */
function needsMfa(shell: Shell, profile: string, visited: readonly string[] = []): boolean {
  const setting = (name: string): string => shell.ask(['aws', 'configure', 'get', name, '--profile', profile]).out;
  if (visited.includes(profile) || !setting('role_arn')) return false;

  // Of a source profile that has keys, the SDK takes only those.
  if (visited.length > 0 && setting('aws_access_key_id')) return false;
  if (setting('mfa_serial')) return true;

  const source = setting('source_profile');
  return source !== '' && needsMfa(shell, source, [...visited, profile]);
}

/** The reply is the account and the ARN, with a tab between them. */
function askCaller(shell: Shell, { profile, keysPrefix }: Source, isOfCli: boolean): ReturnType<Shell['ask']> {
  const command = ['aws', 'sts', 'get-caller-identity', '--query', '[Account,Arn]', '--output', 'text'] as const;
  if (isOfCli) return shell.ask(command);
  if (profile) return shell.ask([...command, '--profile', profile]);

  const parts = ['ACCESS_KEY_ID', 'SECRET_ACCESS_KEY', 'SESSION_TOKEN'];
  const keys = parts.map((part) => [`AWS_${part}`, shell.env[`${keysPrefix}_${part}`] ?? '']);
  return shell.ask(command, Object.fromEntries(keys));
}

function describeMfa(profile: string): string {
  return `credentials that need no MFA code, which the profile ${profile} asks for. With version 2 of the AWS CLI, run \`eval "$(aws configure export-credentials --profile ${profile} --format env)"\`, export AWS_REGION, and unset each variable that names the profile`;
}

function describeFailedLogin({ setting }: Source, isOfCli: boolean, errors: string): string {
  if (NO_CONNECTION.test(errors))
    return `a connection to AWS: check the network, HTTPS_PROXY and the region (${errors})`;
  if (!isOfCli) return `a login for ${setting}, which the deployment would also use: renew it, or unset it (${errors})`;

  return `the AWS CLI with a login: get it at https://aws.amazon.com/cli/, and run \`aws configure\`, \`aws login\` or \`aws sso login\` (${errors})`;
}
