/** How jobs sign in to the cloud of a store. */
import type { ProjectNames } from '#fleet/project';
import type { StoreAddress } from '#runtime/settings/schemes.ts';
import { ACTIONS, expression } from './steps.ts';

export interface Cloud {
  readonly permissions?: object;
  readonly login?: (role: 'READ' | 'WRITE') => object;
  /** A step that fetches the signing key from the cloud's secret manager, if a variable names it. */
  readonly signingKey?: object;
  readonly storeEnv?: object;
  readonly deployEnv?: object;
  /** A step that fails after an outage, where the platform has no alarms of its own. */
  readonly alarm?: object;
}

/** `prefix` begins the names with AWS and CLOUDFLARE, which other workflows of the repository could have too. */
export function cloudOf({ scheme, account }: StoreAddress, names: ProjectNames, prefix: string): Cloud {
  if (scheme === 's3') return aws(names, prefix);
  return scheme === 'r2' ? cloudflare(account, names, prefix) : {};
}

function aws(names: ProjectNames, prefix: string): Cloud {
  const keyName = `vars.${names.prefix}SIGNING_KEY_SECRET`;
  return {
    permissions: { 'id-token': 'write' },
    login: (role) => ({
      uses: ACTIONS.aws.uses,
      with: {
        'role-to-assume': expression(`vars.${prefix}AWS_${role}_ROLE`),
        'aws-region': expression(`vars.${prefix}AWS_REGION`),
      },
    }),
    signingKey: {
      name: 'Fetch the signing key from Secrets Manager',
      if: `${keyName} && inputs.action != 'suspend'`,
      env: { NAME: expression(keyName) },
      run: `umask 077
mkdir -p .postern
aws secretsmanager get-secret-value --secret-id "$NAME" --query SecretString --output text > .postern/signing-key.pem
`,
    },
  };
}

function cloudflare(account: string, names: ProjectNames, prefix: string): Cloud {
  const env = { CLOUDFLARE_API_TOKEN: expression(`secrets.${prefix}CLOUDFLARE_API_TOKEN`) };
  return {
    storeEnv: {
      POSTERN_STORE_ACCESS_KEY_ID: expression(`secrets.${names.prefix}STORE_ACCESS_KEY_ID`),
      POSTERN_STORE_SECRET_ACCESS_KEY: expression(`secrets.${names.prefix}STORE_SECRET_ACCESS_KEY`),
    },
    deployEnv: env,
    // Two hours: GitHub starts scheduled runs late.
    alarm: {
      name: 'Fail if the Worker has counted failures',
      env,
      run: `found=$(curl --silent --show-error --fail --header "Authorization: Bearer $CLOUDFLARE_API_TOKEN" \\
  https://api.cloudflare.com/client/v4/accounts/${account}/analytics_engine/sql --data-binary "
  SELECT blob1 AS metric, blob2 AS cluster_name, SUM(_sample_interval * double1) AS total FROM ${names.dataset}
  WHERE timestamp > NOW() - INTERVAL '2' HOUR AND (blob1 = 'Undecided' OR blob1 = 'Errors' OR blob1 = 'StoreFailures')
  GROUP BY metric, cluster_name FORMAT JSONEachRow")
echo "$found"
test -z "$found"
`,
    },
  };
}
