/** The calls that a deployment makes itself, without a tool. None changes anything, and none rejects. */
import { sendRequest } from '#runtime/http-client/send-request.ts';
import { openStore } from '#runtime/settings/open-store.ts';
import type { Shell } from './shell.ts';

const TIMEOUT_MS = 10_000;

/** The body of a response of any status, or why there was no response. */
export type HttpResult = { readonly text: string; readonly failure?: undefined } | { readonly failure: string };

export async function httpGet(url: string, headers: Readonly<Record<string, string>> = {}): Promise<HttpResult> {
  try {
    return { text: (await sendRequest(url, { headers, timeoutMs: TIMEOUT_MS })).text };
  } catch (error) {
    // Some errors of Node have a code, and no message.
    const { code = '', message } = error as NodeJS.ErrnoException;
    return { failure: message.includes(code) ? message : `${code} ${message}`.trim() };
  }
}

/** Lists a folder of the store. Resolves to why that fails, or to `undefined`. */
export async function findStoreFailure(address: string, env: Shell['env']): Promise<string | undefined> {
  try {
    await (await openStore(address, env)).list('channels/');
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}
