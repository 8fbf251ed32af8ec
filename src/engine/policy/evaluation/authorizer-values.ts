/** `authorizer` and `authorizer.requestResource`. Their decisions are facts. */
import type { Opaque } from '#engine/cel/runtime.ts';
import { sortedEntries } from '#engine/values';
import type { AccessAnswer, AccessNeed, Facts } from '../facts/facts.ts';
import { requireKnown } from '../facts/facts-reader.ts';
import { NeedsFact } from '../facts/needs.ts';
import { type AccessAttributes, type AuthorizerHost, AuthorizerValue, ResourceCheckValue } from '../library/index.ts';
import type { Attributes } from '../matching/attributes.ts';

export interface AccessValues {
  readonly authorizer: Opaque;
  readonly requestResource: Opaque;
}

/** `authorizer.requestResource` is the resource that the client sent, not the one that a policy matched. */
export function accessValues(
  { resource, subresource, namespace, name, userInfo }: Attributes,
  facts: Facts,
): AccessValues {
  const host: AuthorizerHost = {
    check: (attributes) => {
      const key = accessKey(attributes);
      const found = facts.access.get(key);
      if (!found) throw new NeedsFact({ kind: 'access', need: { key, ...attributes } });
      const fact = requireKnown(found);
      if (fact.kind === 'found') return fact.value;
      const noOpinion: AccessAnswer = { decision: 'NoOpinion' };
      return fact.kind === 'absent' ? noOpinion : { ...noOpinion, error: fact.message };
    },
  };
  const authorizer = new AuthorizerValue(host, userInfo);
  const { group, resource: plural } = resource;
  const requestResource = new ResourceCheckValue(authorizer, { group, resource: plural, subresource, namespace, name });
  return { authorizer, requestResource };
}

/** The key of an access need in `Facts.access`. */
export function accessKey({ user, verb, path, resource }: AccessAttributes | AccessNeed): string {
  const who = [user.username ?? '', user.uid ?? '', user.groups ?? [], sortedEntries(user.extra ?? {})];
  const what = resource
    ? [
        resource.group,
        resource.version,
        resource.resource,
        resource.subresource,
        resource.namespace,
        resource.name,
        resource.fieldSelector ?? null,
        resource.labelSelector ?? null,
      ]
    : null;
  return JSON.stringify([who, verb, path ?? null, what]);
}
