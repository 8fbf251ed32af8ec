import { type Library, listExtensions, sets, strings } from '#engine/cel/runtime.ts';
import { authorization, authorizationSelectors } from './authorizer.ts';
import { cidrs } from './cidr.ts';
import { comparableLists } from './comparable-lists.ts';
import { kubernetesCosts } from './costs.ts';
import { formats } from './formats.ts';
import { ips } from './ip.ts';
import { quantities } from './quantity-functions.ts';
import { regex } from './regex.ts';
import { semvers } from './semver.ts';
import { urls } from './url.ts';

export { type AccessAttributes, type AuthorizerHost, AuthorizerValue, ResourceCheckValue } from './authorizer.ts';
export { jsonPatch } from './json-patch.ts';

const costs: Library = { name: 'kubernetes.costs', overloads: [], costs: kubernetesCosts };

/**
 * The libraries that Kubernetes adds to the standard library, in the order of the API server: of several overloads that match
 * a call, the first is used. Only mutations have `jsonPatch` too.
 */
export const kubernetesLibraries: readonly Library[] = [
  costs,
  urls,
  regex,
  comparableLists,
  authorization,
  quantities,
  strings,
  sets,
  ips,
  cidrs,
  formats,
  authorizationSelectors,
  semvers,
  listExtensions,
];
