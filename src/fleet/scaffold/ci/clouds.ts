/** How jobs sign in to the cloud of a store. On GitLab, deploy/ci/sign-in.sh has the other half of each row. */
import type { ProjectNames } from '#fleet/project';
import { ACTIONS, secret, variable } from './github-steps.ts';

export type CiRole = 'READ' | 'WRITE' | 'DEPLOY';

export interface CiCloud {
  readonly title: string;
  /** The audience of GitLab's OIDC token. Absent for a cloud that takes none. */
  readonly audience?: string;
  /** GitHub's step that signs in with OIDC. */
  readonly login?: (role: CiRole) => object;
  /** Variables of GitHub's steps that use the store, that sign, and that deploy. */
  readonly storeEnv?: object;
  readonly signingEnv?: object;
  readonly deployEnv?: object;
}

/** By the scheme of the store. `prefix` begins the names with AWS and CLOUDFLARE, and is empty in some projects. */
const CLOUDS: Readonly<Record<string, (names: ProjectNames, prefix: string) => CiCloud>> = {
  s3: (names, prefix) => ({
    title: 'AWS',
    audience: 'sts.amazonaws.com',
    login: (role) => ({
      uses: ACTIONS.aws.uses,
      with: {
        'role-to-assume': variable(`${prefix}AWS_${role === 'READ' ? 'READ' : 'WRITE'}_ROLE`),
        'aws-region': variable(`${prefix}AWS_REGION`),
      },
    }),
    signingEnv: { POSTERN_SIGNING_KEY_SECRET: variable(`${names.prefix}SIGNING_KEY_SECRET`) },
  }),

  r2: (names, prefix) => ({
    title: 'Cloudflare',
    storeEnv: {
      POSTERN_STORE_ACCESS_KEY_ID: secret(`${names.prefix}STORE_ACCESS_KEY_ID`),
      POSTERN_STORE_SECRET_ACCESS_KEY: secret(`${names.prefix}STORE_SECRET_ACCESS_KEY`),
    },
    deployEnv: { CLOUDFLARE_API_TOKEN: secret(`${prefix}CLOUDFLARE_API_TOKEN`) },
  }),

  // The token's subject decides whether a job may write. Only Cloud Run needs a service account in between.
  gs: ({ id, prefix }) => {
    const project = variable(`${prefix}GOOGLE_PROJECT`);
    return {
      title: 'Google Cloud',
      audience: `https://iam.googleapis.com/$${prefix}GOOGLE_PROVIDER`,
      login: (role) => ({
        uses: ACTIONS.google.uses,
        with: {
          project_id: project,
          workload_identity_provider: variable(`${prefix}GOOGLE_PROVIDER`),
          service_account: role === 'DEPLOY' ? `${id}-deploy@${project}.iam.gserviceaccount.com` : undefined,
        },
      }),
    };
  },

  azblob: ({ prefix }) => ({
    title: 'Azure',
    audience: 'api://AzureADTokenExchange',
    login: (role) => ({
      uses: ACTIONS.azure.uses,
      with: {
        'client-id': variable(`${prefix}AZURE_${role}_CLIENT`),
        'tenant-id': variable(`${prefix}AZURE_TENANT`),
        'allow-no-subscriptions': true,
      },
    }),
    // Otherwise the managed identity of a runner in Azure comes before that login.
    storeEnv: { AZURE_TOKEN_CREDENTIALS: 'AzureCliCredential' },
  }),
};

/** Returns how CI reaches the cloud of a store. `undefined` for a folder, which runners cannot reach. */
export function ciCloudOf(scheme: string, names: ProjectNames, prefix: string = names.prefix): CiCloud | undefined {
  return CLOUDS[scheme]?.(names, prefix);
}
