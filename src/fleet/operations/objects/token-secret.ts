/** The Secret with a cluster's webhook token. */
import type { ObjectReference } from '#cluster-client';
import { type JsonObject, stringAt } from '#engine/values';
import { OWN_NAMESPACE } from '../documents/connection.ts';

/** Flux reads variables from a Secret in the namespace of its Kustomization. */
export const FLUX_NAMESPACE = 'flux-system';

/** Returns the reference of the Secret. Its name must stay, because Flux's Kustomizations in clusters refer to it. */
export function tokenSecretIn(namespace: string): ObjectReference & { readonly namespace: string } {
  return { apiVersion: 'v1', kind: 'Secret', namespace, name: 'postern-token' };
}

/** The two places where the Secret can be: Flux's namespace or, in a cluster without Flux, postern's own. */
export const TOKEN_SECRETS: readonly ObjectReference[] = [FLUX_NAMESPACE, OWN_NAMESPACE].map(tokenSecretIn);

/** The decoded value of a Secret's field. Empty when it is absent. */
export function secretField(secret: JsonObject | undefined, field: string): string {
  return Buffer.from(stringAt(secret, 'data', field), 'base64').toString('utf8');
}
