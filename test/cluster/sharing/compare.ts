/** Installs sets of policies in three ways at once, and compares what the same requests get. */
import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';
import { webhookConfigurations } from '#compiler/webhook';
import { NAMESPACE_NAME } from '#engine/kubernetes';
import { type Client, connect } from '../../compiler/webhook/api-client.ts';
import { compile, mutation, policy, resourceOf } from '../../support/fixtures/manifests.ts';
import type { ClusterAccess } from '../harness/cluster.ts';
import { inLanes } from '../harness/in-lanes.ts';
import { startPostern } from '../harness/postern-server.ts';
import { soon } from '../harness/soon.ts';
import type { Member } from './policy-sets.ts';
import { defineWidgets, fillNamespace, REQUESTS, type Request, send } from './requests.ts';

export const SERVED_BETAS = 'resource.k8s.io/v1beta1=true,resource.k8s.io/v1beta2=true';
const REGISTRATION = 'apis/admissionregistration.k8s.io/v1';
const WAYS = ['native', 'plain', 'filtered'];

/** Each policy says in which version it has seen the object. One that denies does so only for `v1`. */
function manifestsOf(members: readonly Member[], namespace: string) {
  const namespaceSelector = { matchLabels: { [NAMESPACE_NAME]: namespace } };
  return members.flatMap(({ action, match, binding: matchResources }, index) => {
    const [name, said] = [`${namespace}-${index}`, `'<${index} ' + object.apiVersion + '>'`];
    const spec = { matchConstraints: { ...match, namespaceSelector } };
    if (action === 'Mutate') {
      const expression = `[JSONPatch{op: 'add', path: '/metadata/annotations/p${index}', value: ${said}}]`;
      const mutations = [{ patchType: 'JSONPatch', jsonPatch: { expression } }];
      return mutation(name, '', { spec: { ...spec, mutations }, binding: { matchResources } });
    }

    const expression = action === 'Deny' ? "!object.apiVersion.endsWith('/v1')" : "object.apiVersion == ''";
    return policy(name, '', {
      spec: { ...spec, validations: [{ expression, messageExpression: said }] },
      binding: { matchResources, validationActions: [action] },
    });
  });
}

/** Behind a webhook, a wildcard does not cover Events (docs/reference/webhooks.md). */
function sparesEvents({ match }: Member): boolean {
  return (match.resourceRules ?? []).some(({ apiGroups, resources }) => String([apiGroups, resources]).includes('*'));
}

/** What a response shows of the policies. `undefined` if it is the denial of a policy that need not see the request. */
export function outcomeIn({ status, text, warnings }, request: Request, members: readonly Member[]) {
  const spared = request.resource === 'events' ? members.filter(sparesEvents) : [];
  if (/denied (?:the )?request/.test(text)) {
    const [, index] = /<(\d) [^>]+>/.exec(JSON.parse(text).message) ?? [];
    return spared.includes(members[index]) ? undefined : 'denied';
  }
  if (status >= 300) return `${status} ${JSON.parse(text).message}`;
  const said = [...warnings, ...Object.values(JSON.parse(text).metadata.annotations)].join();
  const seen = [...said.matchAll(/<(\d) [^>]+>/g)].filter(([, index]) => !spared.includes(members[index]));
  return seen.map(([one]) => one).sort();
}

async function outcomeOf(client: Client, request: Request, namespace: string, members: readonly Member[]) {
  return outcomeIn(await send(client, request, namespace), request, members);
}

/** The API server takes up each kind of configuration in the order of creation, so the last set shows that all work. */
const LAST: readonly Member[] = (['Warn', 'Mutate'] as const).map((action) => ({
  action,
  match: {
    resourceRules: [
      { operations: ['CREATE'], apiGroups: ['example.com'], apiVersions: ['v1'], resources: ['widgets'] },
    ],
  },
}));

export async function compareSharing(cluster: ClusterAccess, given: readonly (readonly Member[])[]) {
  const client = connect({ url: cluster.url, token: 'admin' });
  const canMutate = (await client.send('GET', `${REGISTRATION}/mutatingadmissionpolicies`)).status === 200;
  const sets = [...given, LAST].map((members) => members.filter(({ action }) => canMutate || action !== 'Mutate'));
  const places = sets.flatMap((members, index) => WAYS.map((way) => ({ way, members, namespace: `${way}-${index}` })));
  await defineWidgets(client);
  await inLanes(places, ({ namespace }) => fillNamespace(client, namespace));

  const compiled = new Map(
    places
      .filter(({ way }) => way !== 'native')
      .map(({ members, namespace }) => [namespace, compile(manifestsOf(members, namespace))]),
  );
  const server = await startPostern(compiled, cluster);
  try {
    for (const { way, members, namespace } of places) {
      const address = { name: namespace, url: server.urlOf(namespace), caBundle: server.certificate };
      const options = { ...address, prefilter: way === 'filtered', splitsVersions: true, timeoutSeconds: 30 };
      const objects =
        way === 'native'
          ? manifestsOf(members, namespace)
          : webhookConfigurations(compiled.get(namespace), options).documents.map(({ object }) => object);
      for (const object of objects) await client.create(`${REGISTRATION}/${resourceOf(object)}`, object);
    }

    const probe = { verb: 'create', apiVersion: 'example.com/v1', resource: 'widgets' };
    for (const { members, namespace } of places.slice(-WAYS.length))
      await soon(async () =>
        expect(await outcomeOf(client, probe, namespace, members)).toEqual(
          members.map((_, at) => `<${at} example.com/v1>`),
        ),
      );

    return await compareAll(client, sets);
  } finally {
    client.close();
    await server.stop();
  }
}

async function compareAll(client: Client, sets: readonly (readonly Member[])[]) {
  const result = { differences: [] as string[], converted: 0, denied: 0 };
  await inLanes([...sets.entries()], async ([index, members]) => {
    const isAbout = (request: Request) => new RegExp(`"(?:${request.resource}|\\*)[/"]`).test(JSON.stringify(members));
    const rows: string[] = [];
    for (const request of REQUESTS.filter(isAbout)) {
      const outcomes = await Promise.all(WAYS.map((way) => outcomeOf(client, request, `${way}-${index}`, members)));
      const [native] = outcomes;
      if (native === undefined) continue;
      if (native === 'denied') result.denied++;
      if (Array.isArray(native) && native.some((one) => !one.endsWith(` ${request.apiVersion}>`))) result.converted++;
      // A spared policy can still deny, if the webhook is called for another one.
      const isSame = (outcome) => isDeepStrictEqual(outcome ?? 'denied', native);
      if (!outcomes.every(isSame)) rows.push(`${Object.values(request).join(' ')}: ${JSON.stringify(outcomes)}`);
    }
    if (rows.length > 0) result.differences.push([JSON.stringify(members), ...rows].join('\n'));
  });
  return result;
}
