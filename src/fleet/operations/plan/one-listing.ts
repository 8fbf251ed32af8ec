/**
 * Saves calls of kubectl, each of which starts a process and a connection. A plan lists the webhooks, lists the native
 * policies twice, and then gets some of both by name. One listing answers all of that.
 */
import { type ClusterClient, hasCode, objectReferenceText, type Query, referenceText } from '#cluster-client';
import { minorOf } from '#engine/kubernetes';
import { type JsonObject, once, stringAt } from '#engine/values';

/** The kinds of the listing, by their resources. */
const KINDS: ReadonlyMap<string, string> = new Map([
  ['mutatingwebhookconfigurations', 'MutatingWebhookConfiguration'],
  ['validatingwebhookconfigurations', 'ValidatingWebhookConfiguration'],
  ['validatingadmissionpolicies', 'ValidatingAdmissionPolicy'],
  ['validatingadmissionpolicybindings', 'ValidatingAdmissionPolicyBinding'],
]);

/** The first minor version that serves them all. */
const SERVED_SINCE = 30;

/**
 * Returns a client for the reads of one plan. It sees no later change of those kinds. If the cluster does not serve one
 * of them, or the account may not list one, each read is made by itself.
 */
export function withOneListing(client: ClusterClient): ClusterClient {
  const info = once(() => client.info());
  const listAll = once(async (): Promise<readonly JsonObject[] | undefined> => {
    const { kubernetes } = await info();
    if (kubernetes === undefined || minorOf(kubernetes) < SERVED_SINCE) return undefined;
    return client
      .list({ resource: [...KINDS.keys()].join() })
      .catch((error: unknown) => (hasCode(error, 'forbidden', 'not-served') ? undefined : Promise.reject(error)));
  });

  return {
    ...client,
    info,

    async list(query, onPage) {
      const kinds = kindsOfWholeList(query);
      const all = kinds && (await listAll());
      return all ? all.filter((object) => kinds.includes(stringAt(object, 'kind'))) : client.list(query, onPage);
    },

    async get(references) {
      const all = await listAll();
      if (!all) return client.get(references);

      const keys = new Set(references.map(referenceText));
      const others = references.filter(({ kind }) => ![...KINDS.values()].includes(kind));
      return [...all.filter((object) => keys.has(objectReferenceText(object))), ...(await client.get(others))];
    },
  };
}

/** Returns the kinds that a query lists, if it asks for all objects of kinds that the listing has. */
function kindsOfWholeList({ resource, ...filters }: Query): readonly string[] | undefined {
  const kinds = resource.split(',').map((name) => KINDS.get(name));
  const isWhole = Object.keys(filters).length === 0 && kinds.every((kind) => kind !== undefined);
  return isWhole ? kinds : undefined;
}
