/**
 * Builds the files of `postern export`: the policies that an API server of a given version can run itself. Unlike
 * native copies, they include mutating policies, and their params stay objects.
 */

import { lowestVersion, whyNotNative } from '#compiler/compile';
import { minorOf } from '#engine/kubernetes';
import { allPolicies, type CompiledPolicies, type CompiledPolicy } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { nativeManifestsOf } from './manifests.ts';
import { mutationWithExceptions, withConditionsOf, withExceptions } from './with-exceptions.ts';

export interface NativeFiles {
  /** Objects by the name of their file: each policy with its bindings, and `params`. */
  readonly files: Readonly<Record<string, readonly JsonObject[]>>;
  /** The name of each policy that the version refuses, with the reason. */
  readonly leftOut: readonly string[];
}

/**
 * Writes each policy with its exceptions as manifests, or gives the reason why it is left out. The policies are the
 * view of a cluster (`viewOf`). `version` is a minor version, such as `1.32`.
 */
export function nativeFiles(
  { validating, mutating, params, activeExceptions }: CompiledPolicies,
  version: string,
): NativeFiles {
  const files = new Map<string, readonly JsonObject[]>();
  // A validating policy, a mutating one and the file of the params can have the same name.
  const add = (name: string, objects: readonly JsonObject[]) =>
    files.set(name, [...(files.get(name) ?? []), ...objects]);
  const withOwnExceptions = (policy: CompiledPolicy): CompiledPolicy =>
    'mutations' in policy ? mutationWithExceptions(policy, activeExceptions) : withExceptions(policy, activeExceptions);
  const leftOut: string[] = [];

  for (const policy of allPolicies({ validating, mutating })) {
    const { minor, because } = lowestVersion(withConditionsOf(policy, activeExceptions));
    const extensionReason = whyNotNative(policy);
    if (extensionReason) leftOut.push(`${policy.name}: ${extensionReason}`);
    else if (minor > minorOf(version)) leftOut.push(`${policy.name}: ${because} needs Kubernetes 1.${minor}`);
    else add(policy.name, nativeManifestsOf(withOwnExceptions(policy)));
  }
  if (params.length > 0) add('params', params);
  return { files: Object.fromEntries(files), leftOut };
}
