/**
 * Connects the function to a cluster's API server, for live facts. The cluster's document has the address, the
 * certificate authority and a bearer token, which is sealed: encrypted for this function's unsealing key.
 */
import { Agent } from 'node:https';
import { unseal } from '#runtime/bundle';
import { sendRequest } from '#runtime/http-client/send-request.ts';
import type { ConnectApi } from '../decider/fact-sources.ts';

/** For each client. The main thread and each worker thread have their own clients. */
const MAX_CONNECTIONS = 16;

/**
 * Returns a function that opens a client for one API server. `unsealingKey` is the private key of the function, in PEM.
 */
export function clusterApi(unsealingKey: string): ConnectApi {
  return ({ server, certificate, token }) => {
    const trust = certificate === undefined ? {} : { ca: certificate };
    const agent = new Agent({ keepAlive: true, maxSockets: MAX_CONNECTIONS, ...trust });

    // Decrypt the token once. If that fails, each call rejects with the message below.
    const secret = unseal(unsealingKey, token).catch(() => '');

    return async ({ path, ...request }) => {
      if ((await secret) === '') throw new Error('POSTERN_UNSEALING_KEY is not the key that the token was sealed for');
      const headers = { authorization: `Bearer ${await secret}` };
      return sendRequest(`${server}${path}`, { agent, headers, ...request });
    };
  };
}
