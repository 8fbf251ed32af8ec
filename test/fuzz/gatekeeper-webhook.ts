/** Gatekeeper's own packages (test/cluster/gatekeeper) as the webhooks of an API server. */

import { spawn } from 'node:child_process';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { type JsonObject, stringAt } from '#engine/values';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { KEEPS_CONNECTIONS } from '../support/keeps-connections.ts';

interface Answer {
  readonly error?: string;
  readonly object?: JsonObject;
  readonly violations?: readonly Violation[];
}

export interface Violation {
  readonly actions: readonly string[];
  readonly message: string;
}

export interface Gatekeeper {
  /** For `install` of test/cluster/prefilter/compare.ts. */
  readonly configurations: readonly { readonly object: JsonObject }[];
  /** Replaces all templates, constraints and mutators. Resolves to the error, if Gatekeeper refuses one. */
  load(documents: readonly JsonObject[]): Promise<string | undefined>;
  /** Its answers since the last call. */
  takeAnswers(): readonly Answer[];
  stop(): void;
}

/** Only objects in `namespaces`, and cluster-scoped ones, may be sent. */
export async function startGatekeeper(
  program: string,
  namespaces: readonly JsonObject[],
  excluded: string,
): Promise<Gatekeeper> {
  const child = spawn(program, { stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const ask = async (question: object): Promise<Answer> => {
    child.stdin.write(`${JSON.stringify(question)}\n`);
    return JSON.parse((await lines.next()).value);
  };
  const answers: Answer[] = [];
  const tls = await selfSigned(['127.0.0.1'], Date.now());
  const server = createServer({ ...tls, ...KEEPS_CONNECTIONS }, async (incoming, outgoing) => {
    const { request, ...review } = JSON.parse(await text(incoming));
    const namespace = namespaces.find((one) => stringAt(one, 'metadata', 'name') === request.namespace);
    const answer = await ask({ [incoming.url?.startsWith('/mutate') ? 'mutate' : 'validate']: request, namespace });
    answers.push(answer);
    outgoing.setHeader('content-type', 'application/json');
    outgoing.end(JSON.stringify({ ...review, response: { uid: request.uid, ...responseOf(answer) } }));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const configuration = (kind: string, path: string): { readonly object: JsonObject } => {
    const webhook = {
      name: `${path}.gatekeeper.sh`,
      clientConfig: {
        url: `https://127.0.0.1:${(server.address() as AddressInfo).port}/${path}`,
        caBundle: Buffer.from(tls.cert).toString('base64'),
      },
      rules: [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE', 'UPDATE'], resources: ['*'] }],
      // The API server's own writes stay away, so that each answer belongs to the one request that is under way.
      matchConditions: [
        {
          name: 'of-the-fuzzer',
          expression: `request.userInfo.username == 'admin' && request.?namespace.orValue('') != '${excluded}'`,
        },
      ],
      ...{ sideEffects: 'None', admissionReviewVersions: ['v1'], timeoutSeconds: 30 },
    };
    return { object: { kind: `${kind}WebhookConfiguration`, webhooks: [webhook] } };
  };
  return {
    configurations: [configuration('Mutating', 'mutate'), configuration('Validating', 'validate')],
    load: async (documents) => (await ask({ install: documents })).error,
    takeAnswers: () => answers.splice(0),
    stop: () => {
      child.kill();
      server.close().closeAllConnections();
    },
  };
}

function responseOf({ error, object, violations = [] }: Answer): object {
  const messages = (action: string): readonly string[] =>
    violations.filter(({ actions }) => actions.includes(action)).map(({ message }) => message);
  const denials = error === undefined ? messages('deny') : [error];
  const patch = Object.entries(object ?? {}).map(([field, value]) => ({ op: 'add', path: `/${field}`, value }));
  return {
    allowed: denials.length === 0,
    status: { message: denials.join('\n') },
    warnings: messages('warn'),
    ...(object && { patchType: 'JSONPatch', patch: Buffer.from(JSON.stringify(patch)).toString('base64') }),
  };
}
