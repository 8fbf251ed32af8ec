/** Shows what an API server hands to admission. */
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import type { AdmissionReview } from '#engine/kubernetes';
import { editAt, type JsonObject, stringAt, withMember } from '#engine/values';
import { selfSigned } from '#fleet/project/self-signed.ts';
import type { Client } from '../../compiler/webhook/api-client.ts';
import { REGISTRATION } from './language.ts';

/** By `<phase> <name of the object>`. The old object of an update has the phase `old`. */
export type Seen = Map<string, JsonObject>;

/** Registers a webhook for each phase. They admit everything, and put what they get into `seen`, with `now` as the time of creation. */
export async function observe(client: Client, seen: Seen, rule: JsonObject, now = 'NOW'): Promise<https.Server> {
  const { cert, key } = await selfSigned(['127.0.0.1'], Date.now());
  const server = https.createServer({ cert, key }, async (request, response) => {
    const { request: sent, ...review } = (await json(request)) as AdmissionReview;
    const phase = new URL(request.url ?? '', 'https://localhost').pathname.slice(1);
    seen.set(`${phase} ${sent?.name}`, settled(sent?.object ?? {}, now));
    if (sent?.oldObject) seen.set(`old ${sent.name}`, settled(sent.oldObject, now));

    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify({ ...review, response: { uid: sent?.uid, allowed: true } }));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));

  for (const [phase, resource] of [
    ['mutate', 'mutatingwebhookconfigurations'],
    ['validate', 'validatingwebhookconfigurations'],
  ]) {
    const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}/${phase}`;
    const webhook = {
      name: 'observer.example.com',
      clientConfig: { url, caBundle: Buffer.from(cert).toString('base64') },
      rules: [{ apiVersions: ['*'], ...rule }],
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
    };
    await client.create(`${REGISTRATION}/${resource}`, { metadata: { name: 'observer' }, webhooks: [webhook] });
  }
  return server;
}

/** Without the managed fields, which postern does not simulate, and with fixed values for what the API server makes up. */
function settled(object: JsonObject, now: string): JsonObject {
  return editAt(object, ['metadata'], (metadata) => ({
    ...withMember(metadata, 'managedFields', undefined),
    ...(stringAt(metadata, 'uid') !== '' && { uid: 'UID', creationTimestamp: now }),
  }));
}
