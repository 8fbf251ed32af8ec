/** The two Workers of wrangler.toml and wrangler.store.toml, and their bucket, through wrangler. */
import { dirname } from 'node:path';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { type Json, type JsonObject, objectsAt, stringAt } from '#engine/values';
import { type Cloud, type Missing, ofAnotherProject, trustsAny } from './cloud.ts';
import { checkR2Token, findAccount, findApiUrl, hasSubdomain, jsonIn } from './cloudflare-account.ts';
import { expireRecords } from './r2-expiry.ts';
import { type Command, failureOf, type Reply, type Shell } from './shell.ts';
import { awaitR2Certificate } from './waiting.ts';
import { deployWorker } from './worker-upload.ts';

const FUNCTION_CONFIG = 'wrangler.toml';
const STORE_CONFIG = 'wrangler.store.toml';

/** The error codes of Cloudflare's API, as wrangler prints them. */
const NO_SUCH_BUCKET = 'code: 10006';
const NO_SUCH_WORKER = 'code: 10007';
const R2_NOT_ENABLED = 'code: 10042';

/** A login of wrangler may not read the plan. But Cloudflare refuses `limits.cpu_ms` on the free one, with code 100328. */
const FREE_PLAN_WARNING = `postern needs the Workers Paid plan, and cannot see which plan you have. On the free plan, a probe can pass while later reviews exceed its 10 ms of CPU, and fail as in an outage. To let Cloudflare check the plan, add \`limits = {cpu_ms = 30000}\` at the top of ${FUNCTION_CONFIG}`;

interface LiveWorker {
  readonly version: string;
  readonly bindings: readonly JsonObject[];
}

/** `knownStore` is that of an earlier run. */
export async function openCloudflare(shell: Shell, io: Io, knownStore = ''): Promise<Cloud | Missing> {
  const { unstable_readConfig: readConfig } = await import('wrangler');
  const configOf = (config: string) => readConfig({ config }, { hideWarnings: true });
  const { bucket_name: bucket = '', jurisdiction } = configOf(STORE_CONFIG).r2_buckets[0] ?? {};
  const bucketArguments = [bucket, ...(jurisdiction ? ['--jurisdiction', jurisdiction] : [])];

  const chosen =
    configOf(FUNCTION_CONFIG).account_id || shell.env['CLOUDFLARE_ACCOUNT_ID'] || /^r2:\/\/(\w+)/.exec(knownStore)?.[1];
  const apiUrl = findApiUrl(shell, configOf(FUNCTION_CONFIG).compliance_region);
  const login = await findAccount(shell, apiUrl, chosen);
  if ('missing' in login) return { missing: [...login.missing, ...(await checkR2Token(shell))] };

  const { account } = login;
  const store = `r2://${account}${jurisdiction ? `.${jurisdiction}` : ''}/${bucket}`;
  shell.export({ CLOUDFLARE_ACCOUNT_ID: account });

  const [storage, admission] = [liveWorker(shell, STORE_CONFIG), liveWorker(shell, FUNCTION_CONFIG)];
  const bucketCommand: Command = ['wrangler', 'r2', 'bucket', 'info', ...bucketArguments, '--json'];
  const bucketReply = shell.ask(bucketCommand);

  // An account takes its first Worker only if it has a subdomain, even if the Worker does not use that.
  const takesWorkers = Boolean(storage || admission) || (await hasSubdomain(shell, apiUrl, account));
  const subdomain = `a subdomain of workers.dev: register one at https://dash.cloudflare.com/${account}/workers/onboarding`;

  const missing: string[] = [];
  if (takesWorkers === false) missing.push(subdomain);
  if (hasError(bucketReply, R2_NOT_ENABLED)) missing.push('R2: enable it in the dashboard');
  missing.push(...(await checkR2Token(shell, store)));
  if (missing.length > 0) return { missing };

  const checksPlan = configOf(FUNCTION_CONFIG).limits?.cpu_ms !== undefined;
  return {
    store,
    target: `the Cloudflare account ${account}`,
    warnings: [],
    unchecked: [
      'the Workers Paid plan',
      'that your login may create Workers and buckets, and that the R2 token may write',
      ...(takesWorkers ? [] : [subdomain]),
    ],
    lastWarning: checksPlan ? undefined : FREE_PLAN_WARNING,
    requireOwnFunction(publicKeys) {
      if (admission) requireOwnWorker(admission, `the Worker ${configOf(FUNCTION_CONFIG).name}`, publicKeys);
      if (storage && bindingField(storage, 'BUNDLES', 'bucket_name') !== bucket)
        throw ofAnotherProject(
          `the Worker ${configOf(STORE_CONFIG).name}`,
          `change \`name\` in ${STORE_CONFIG} and \`service\` in ${FUNCTION_CONFIG}`,
        );
    },
    hasBucket: () => readLookUp(bucketCommand, bucketReply, NO_SUCH_BUCKET) !== undefined,
    createBucket: async () =>
      shell.change(['wrangler', 'r2', 'bucket', 'create', ...bucketArguments, '--no-update-config']),
    expireRecords: (age) => expireRecords(shell, io, bucketArguments, age),
    awaitBucket: () => awaitR2Certificate(store, shell, io),
    async deployFunction(publicKeys) {
      const sourcesOf = (config: string): readonly string[] => {
        const { main = '', assets } = configOf(config);
        return [dirname(main), ...(assets?.directory ? [assets.directory] : [])];
      };
      await deployWorker(shell, io, STORE_CONFIG, [], sourcesOf(STORE_CONFIG), storage?.version);

      const keys = ['--var', `POSTERN_PUBLIC_KEYS:${publicKeys.join(',')}`];
      return deployWorker(shell, io, FUNCTION_CONFIG, keys, sourcesOf(FUNCTION_CONFIG), admission?.version);
    },
  };
}

/** Throws `InputError` unless the Worker trusts one of `publicKeys`, or is a postern without a key, which decides nothing. */
function requireOwnWorker(worker: LiveWorker, what: string, publicKeys: readonly string[]): void {
  const rename = `change \`name\` in ${FUNCTION_CONFIG}`;
  if (bindingField(worker, 'POSTERN_PUBLIC_KEYS', 'type').startsWith('secret'))
    throw new InputError(
      `${what} exists, and its key is a secret, so it may belong to another project. Nothing was changed. If it is yours, update it with \`npx wrangler deploy\`, or run \`npx wrangler secret delete POSTERN_PUBLIC_KEYS\` and deploy again: it decides nothing in between. Otherwise ${rename}`,
    );

  const deployedKeys = bindingField(worker, 'POSTERN_PUBLIC_KEYS', 'text').trim();
  const isPostern = worker.bindings.some((binding) => /^(?:BUNDLES$|POSTERN_)/.test(stringAt(binding, 'name')));
  const isOwn = deployedKeys === '' ? isPostern : trustsAny(deployedKeys, publicKeys);
  if (!isOwn) throw ofAnotherProject(what, rename);
}

/** `undefined` only for the error `absence`. Any other failure must not pass for a free name. */
function readLookUp(command: Command, reply: Reply, absence: string): Json | undefined {
  if (reply.isOk) return jsonIn(reply.out);
  if (hasError(reply, absence)) return undefined;
  throw failureOf(command, reply);
}

function hasError({ errors, out }: Reply, code: string): boolean {
  return `${errors}${out}`.includes(code);
}

function liveWorker(shell: Shell, config: string): LiveWorker | undefined {
  const command: Command = ['wrangler', 'deployments', 'status', '--config', config, '--json'];
  const deployment = readLookUp(command, shell.ask(command), NO_SUCH_WORKER);
  if (deployment === undefined) return undefined;

  const version = stringAt(objectsAt(deployment, 'versions')[0], 'version_id');
  const details = jsonIn(shell.read(['wrangler', 'versions', 'view', version, '--config', config, '--json']));
  return { version, bindings: objectsAt(details, 'resources', 'bindings') };
}

function bindingField({ bindings }: LiveWorker, binding: string, field: string): string {
  return stringAt(
    bindings.find(({ name }) => name === binding),
    field,
  );
}
