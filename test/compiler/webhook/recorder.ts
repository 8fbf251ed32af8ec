/** A webhook that admits every request, and records which of its entries were called. */
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import type { WebhookConfiguration } from '#compiler/webhook';
import type { AdmissionReview } from '#engine/kubernetes';
import { objectAt } from '#engine/values';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { KEEPS_CONNECTIONS } from '../../support/keeps-connections.ts';

export interface Recorded {
  /** Paths that were called, without the first slash. */
  readonly paths: readonly string[];
  /** Keys of the annotations that the object had after the mutating phase. */
  readonly annotations: readonly string[];
}

export interface Recorder {
  readonly url: string;
  /** In PEM. */
  readonly certificate: string;
  /** A configuration that sends all requests, so that the object can be seen whatever becomes of it. */
  readonly observer: WebhookConfiguration;
  /** What was recorded for the request with this `call` in the user's extra fields; `undefined` if validation never began. */
  take(call: string): Recorded | undefined;
  close(): void;
}

const OBSERVER = 'observe';

export async function listen(): Promise<Recorder> {
  const { cert, key } = await selfSigned(['127.0.0.1'], Date.now());
  const paths = new Map<string, string[]>();
  const annotations = new Map<string, readonly string[]>();
  const server = https.createServer({ cert, key, ...KEEPS_CONNECTIONS }, (request, response) => {
    const parts: Buffer[] = [];
    request.on('data', (part: Buffer) => parts.push(part));
    request.on('end', () => {
      const review: AdmissionReview = JSON.parse(Buffer.concat(parts).toString());
      const { uid = '', userInfo, object } = review.request ?? {};
      const call = userInfo?.extra?.['call']?.[0] ?? '';
      const path = new URL(request.url ?? '', 'https://localhost').pathname.slice(1);
      if (path === OBSERVER)
        annotations.set(call, Object.keys(objectAt(object ?? {}, 'metadata', 'annotations') ?? {}));
      else paths.set(call, [...(paths.get(call) ?? []), path]);
      response.setHeader('content-type', 'application/json');
      response.end(JSON.stringify({ ...review, request: undefined, response: { uid, allowed: true } }));
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    url,
    certificate: cert,
    observer: {
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'ValidatingWebhookConfiguration',
      metadata: { name: 'observer' },
      webhooks: [
        {
          name: 'observer.example.com',
          clientConfig: { url: `${url}/${OBSERVER}`, caBundle: Buffer.from(cert).toString('base64') },
          rules: [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*/*'] }],
          failurePolicy: 'Ignore',
          sideEffects: 'None',
          admissionReviewVersions: ['v1'],
        },
      ],
    },
    take(call) {
      const seen = annotations.get(call);
      const recorded = seen && { paths: paths.get(call) ?? [], annotations: seen };
      annotations.delete(call);
      paths.delete(call);
      return recorded;
    },
    close: () => {
      server.close();
      server.closeAllConnections();
    },
  };
}
