/** Finds the Cloudflare account of a deployment, and asks what it has. An unknown answer never stops a deployment. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Json, objectsAt, stringAt } from '#engine/values';
import type { Missing } from './cloud.ts';
import { findStoreFailure, httpGet } from './network.ts';
import type { Shell } from './shell.ts';

const R2_VARIABLES = ['POSTERN_STORE_ACCESS_KEY_ID', 'POSTERN_STORE_SECRET_ACCESS_KEY'];

/** The API's code on the route of the subdomain (wrangler: `getWorkersDevSubdomain`). */
const NO_SUBDOMAIN = 10_007;

/** R2 does not know the key, or its secret. A 403 alone can also be for a bucket that is not there yet. */
const WRONG_R2_TOKEN = /\(401 |InvalidAccessKeyId|SignatureDoesNotMatch/;

/** `region` is wrangler's `compliance_region`. */
export function findApiUrl({ env }: Shell, region = env['CLOUDFLARE_COMPLIANCE_REGION']): string {
  const host = region === 'fedramp_high' ? 'api.fed.cloudflare.com' : 'api.cloudflare.com';
  return env['CLOUDFLARE_API_BASE_URL'] || env['CF_API_BASE_URL'] || `https://${host}/client/v4`;
}

export async function findAccount(
  shell: Shell,
  apiUrl: string,
  chosen: string | undefined,
): Promise<{ readonly account: string } | Missing> {
  const user = shell.ask(['wrangler', 'whoami', '--json']);
  if (!user.isOk) return { missing: [await describeFailedLogin(apiUrl, user.errors)] };

  const accounts = objectsAt(jsonIn(user.out), 'accounts');
  const account = chosen || (accounts.length === 1 ? stringAt(accounts[0], 'id') : '');
  if (account !== '') return { account };

  const choices = accounts.map(({ id, name }) => `${id} (${name})`).join(', ');
  return { missing: [`the account: export CLOUDFLARE_ACCOUNT_ID as one of ${choices}`] };
}

/** Without a network, wrangler cannot renew a login, and then reports none. So the connection is tried by itself. */
async function describeFailedLogin(apiUrl: string, errors: string): Promise<string> {
  const { failure } = await httpGet(apiUrl);
  if (failure !== undefined) return `a connection to ${apiUrl}: check the network and HTTPS_PROXY (${failure})`;

  return `a login to Cloudflare: run \`npx wrangler login\`, or export CLOUDFLARE_API_TOKEN${errors && ` (${errors})`}`;
}

/** What is missing of the R2 token. With `store`, the token is also tried. */
export async function checkR2Token({ env }: Shell, store?: string): Promise<readonly string[]> {
  const fix = `create it in the dashboard, under R2 > Manage API tokens, and export ${R2_VARIABLES.join(' and ')}`;
  const need = `an R2 token with "Object Read & Write": ${fix}`;
  if (R2_VARIABLES.some((name) => !env[name])) return [need];

  const failure = store && (await findStoreFailure(store, env));
  return failure && WRONG_R2_TOKEN.test(failure) ? [`${need}. R2 refuses the present one (${failure})`] : [];
}

/** Whether the account has a subdomain of workers.dev, or `undefined`. wrangler has no command for this question. */
export async function hasSubdomain(shell: Shell, apiUrl: string, account: string): Promise<boolean | undefined> {
  const headers = findAuthorization(shell);
  const response = headers && (await httpGet(`${apiUrl}/accounts/${account}/workers/subdomain`, headers));
  if (!response || response.failure !== undefined) return undefined;

  const body = jsonOrNull(response.text);
  if (stringAt(body, 'result', 'subdomain')) return true;
  return objectsAt(body, 'errors').some(({ code }) => Number(code) === NO_SUBDOMAIN) ? false : undefined;
}

/** The headers with which wrangler itself calls the API. */
function findAuthorization(shell: Shell): Record<string, string> | undefined {
  // A start of wrangler takes seconds. It prefers a global API key to this token.
  const { CLOUDFLARE_API_TOKEN: ownToken, CLOUDFLARE_API_KEY: ownKey } = shell.env;
  if (ownToken && !ownKey) return { authorization: `Bearer ${ownToken}` };

  // wrangler copies all that it prints into a log file, and so would keep the token there.
  const logFolder = mkdtempSync(join(tmpdir(), 'postern-deploy-'));
  try {
    const { out } = shell.ask(['wrangler', 'auth', 'token', '--json'], { WRANGLER_LOG_PATH: logFolder });
    const login = jsonOrNull(out);
    const [token, key] = [stringAt(login, 'token'), stringAt(login, 'key')];

    if (key) return { 'x-auth-key': key, 'x-auth-email': stringAt(login, 'email') };
    return token ? { authorization: `Bearer ${token}` } : undefined;
  } finally {
    rmSync(logFolder, { recursive: true });
  }
}

/** wrangler can print a notice before its JSON, such as that it uses a proxy. */
export function jsonIn(output: string): Json {
  return JSON.parse(output.slice(output.search(/^\{/m)));
}

function jsonOrNull(output: string): Json {
  try {
    return jsonIn(output);
  } catch {
    return null;
  }
}
