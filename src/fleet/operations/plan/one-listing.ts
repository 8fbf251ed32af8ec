/**
 * Saves calls of kubectl, each of which starts a process and a connection. A plan lists the webhooks, lists the native
 * policies twice, and then gets some of both by name. One listing answers all of that.
 */
import { type ClusterClient, hasCode, objectReferenceText, type Query, referenceText } from '#cluster-client';
import { minorOf } from '#engine/kubernetes';
import { type JsonObject, once, stringAt } from '#engine/values';

/** The kinds that a listing can have, each with the first minor version that has its stable API. */
const KINDS = [
  { resource: 'mutatingwebhookconfigurations', kind: 'MutatingWebhookConfiguration', since: 16 },
  { resource: 'validatingwebhookconfigurations', kind: 'ValidatingWebhookConfiguration', since: 16 },
  { resource: 'validatingadmissionpolicies', kind: 'ValidatingAdmissionPolicy', since: 30 },
  { resource: 'validatingadmissionpolicybindings', kind: 'ValidatingAdmissionPolicyBinding', since: 30 },
  { resource: 'mutatingadmissionpolicies', kind: 'MutatingAdmissionPolicy', since: 36 },
  { resource: 'mutatingadmissionpolicybindings', kind: 'MutatingAdmissionPolicyBinding', since: 36 },
] as const;

interface Listing {
  readonly kinds: readonly string[];
  readonly objects: readonly JsonObject[];
}

const NOTHING: Listing = { kinds: [], objects: [] };

/**
 * Returns a client for the reads of one plan. It sees no later change of those kinds. If the account may not list one
 * of them, each read is made by itself.
 */
export function withOneListing(client: ClusterClient): ClusterClient {
  const info = once(() => client.info());
  const listAll = once(async (): Promise<Listing> => {
    const { kubernetes } = await info();
    const served = KINDS.filter(({ since }) => kubernetes !== undefined && since <= minorOf(kubernetes));
    if (served.length === 0) return NOTHING;

    return client.list({ resource: served.map(({ resource }) => resource).join() }).then(
      (objects) => ({ kinds: served.map(({ kind }) => kind), objects }),
      (error: unknown) => (hasCode(error, 'forbidden', 'not-served') ? NOTHING : Promise.reject(error)),
    );
  });

  return {
    ...client,
    info,

    async list(query, onPage) {
      const kinds = kindsOfWholeList(query);
      const all = kinds ? await listAll() : NOTHING;
      if (!kinds?.every((kind) => all.kinds.includes(kind))) return client.list(query, onPage);
      return all.objects.filter((object) => kinds.includes(stringAt(object, 'kind')));
    },

    async get(references) {
      const { kinds, objects } = await listAll();
      const keys = new Set(references.map(referenceText));
      const others = references.filter(({ kind }) => !kinds.includes(kind));
      return [...objects.filter((object) => keys.has(objectReferenceText(object))), ...(await client.get(others))];
    },
  };
}

/** Returns the kinds that a query lists, if it asks for all objects of kinds that a listing can have. */
function kindsOfWholeList({ resource, ...filters }: Query): readonly string[] | undefined {
  const kinds = resource.split(',').map((name): string | undefined => KINDS.find((row) => row.resource === name)?.kind);
  const isWhole = Object.keys(filters).length === 0 && kinds.every((kind) => kind !== undefined);
  return isWhole ? kinds : undefined;
}
