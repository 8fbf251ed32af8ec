/** Two Workers on Cloudflare: the function, and the one that limits what it may write. */
import { namesOf } from '#fleet/project';
import { fillTemplate, type ProjectValues } from '../values.ts';
import { FOR_GITOPS, NPM_CI, type PlatformScaffold, WITHOUT_CLONE_PARTS } from './platform.ts';
import { INSTALL, imageSteps, SET_URL, setupStep } from './steps.ts';

const DEPLOY_WORKERS = ['npx wrangler deploy --config wrangler.store.toml', 'npx wrangler deploy'] as const;

export const WORKERS: PlatformScaffold = {
  name: 'workers',
  canUse: ({ scheme }) => scheme === 'r2',
  needs: '--store r2://<account>/<bucket>',
  copies: ['dist/worker', 'dist/worker-store', ...FOR_GITOPS],
  tool: 'wrangler',
  deployment: { install: NPM_CI, commands: DEPLOY_WORKERS, needsAlarmJob: true },
  setup: (values) => [
    [
      undefined,
      'in the dashboard, under My Profile > API Tokens, create a token from the template "Create additional tokens"',
    ],
    setupStep('cloudflare.sh', values),
  ],
  hasCertificate: false,
  unseals: false,
  isCentral: true,
  files: {
    'wrangler.toml': ['wrangler.toml', wranglerText],
    'wrangler.store.toml': ['wrangler.store.toml', wranglerStoreText],
  },
  steps: (values) => {
    const { bucket, jurisdiction } = values.address;
    const where = jurisdiction && ` --jurisdiction ${jurisdiction}`;
    return [
      ...(values.branch ? imageSteps(values) : []),
      INSTALL,
      [
        `npx wrangler r2 bucket create ${bucket}${where}`,
        'a private bucket; the account needs Workers Paid, with R2 and Analytics Engine enabled in the dashboard',
      ],
      [
        `npx wrangler r2 bucket lifecycle add ${bucket} old-violations violations/ --expire-days 30 --force${where}`,
        'old violations expire',
      ],
      [DEPLOY_WORKERS[0], 'the Worker that limits what the function may write'],
      [DEPLOY_WORKERS[1], SET_URL],
      [
        'export POSTERN_STORE_ACCESS_KEY_ID=… POSTERN_STORE_SECRET_ACCESS_KEY=…',
        'of an R2 API token from the dashboard, with "Object Read & Write" for this bucket',
      ],
    ];
  },
};

function wranglerText(template: string, values: ProjectValues): string {
  const { id, dataset } = namesOf(values.name);
  const route = `# Clusters call this domain. Its firewall must let them through: docs/deploy/cloudflare.md#the-domain.
routes = [{pattern = "${values.domain}", custom_domain = true}]
workers_dev = false`;
  return fillTemplate(template, [
    WITHOUT_CLONE_PARTS,
    inProject(values),
    [/(?<=^(?:name|service) = ")postern/gm, id],
    [/(?<=^dataset = ")postern/m, dataset],
    ...(values.domain ? [[/^#.*\nworkers_dev = true$/m, route] as const] : []),
    ...(values.domain || values.hasPublicUrl ? [] : [[/(?<=^workers_dev = )true/m, 'false'] as const]),
    [/^# Cloudflare Workers\..*$/m, '# The function as a Cloudflare Worker: `npx wrangler deploy`.'],
    [/^# The playground .*\n(?:#.*\n)+\n/m, ''],
    [
      /^\[vars\]$/m,
      `[vars]\nPOSTERN_PUBLIC_KEYS = "${values.publicKeys}"\nPOSTERN_STATUS_TOKENS = "${values.statusDigests}"`,
    ],
  ]);
}

function inProject({ address }: ProjectValues): readonly [RegExp, string] {
  return [/^main = "dist/m, `account_id = "${address.account}"\nmain = "postern`];
}

function wranglerStoreText(template: string, values: ProjectValues): string {
  const { bucket, jurisdiction } = values.address;
  return fillTemplate(template, [
    WITHOUT_CLONE_PARTS,
    inProject(values),
    [/(?<=^name = ")postern/m, namesOf(values.name).id],
    [/^bucket_name = .*$/m, `bucket_name = "${bucket}"${jurisdiction && `\njurisdiction = "${jurisdiction}"`}`],
  ]);
}
