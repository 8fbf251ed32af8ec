/** Where policies about images protect less than they seem to. */
import { someOf } from '#authoring/output';
import { extensionsOf } from '#compiler/compile';
import { VERIFYING_FUNCTIONS } from '#compiler/compile/attestors';
import { type CompiledPolicies, viewOf } from '#engine/policy';
import type { DeclaredCluster } from '#fleet/project';

/** Warns of missing attestors, and of image policies that fail open. */
export function imageWarnings(
  compiled: CompiledPolicies,
  clusters: Readonly<Record<string, DeclaredCluster>>,
): readonly string[] {
  const { attestors } = compiled;
  // The field is absent if the policies have nothing to do with images.
  if (!attestors) return [];
  if (attestors.length === 0) return ['no Attestor names a registry, so no image is pinned: see docs/guides/images.md'];

  return openImagePolicies(compiled, clusters);
}

/**
 * Warns of each policy that verifies images, with the clusters in which an outage would skip it. No native copy can
 * verify an image, so only a webhook that fails closed keeps unsigned ones out while the function is down.
 */
function openImagePolicies(
  compiled: CompiledPolicies,
  clusters: Readonly<Record<string, DeclaredCluster>>,
): readonly string[] {
  const verifying = compiled.validating.filter((policy) =>
    extensionsOf(policy).some((name) => VERIFYING_FUNCTIONS.includes(name)),
  );

  return verifying.flatMap((policy) => {
    const isIgnored = policy.failurePolicy === 'Ignore';
    const openClusters = Object.entries(clusters).flatMap(([name, { labels, failClosed }]) => {
      const [policyInCluster] = viewOf({ ...compiled, validating: [policy] }, { labels }).validating;
      const denies = policyInCluster?.bindings.some(({ validationActions }) => validationActions.includes('Deny'));
      return denies && (isIgnored || failClosed === false) ? [name] : [];
    });
    if (openClusters.length === 0) return [];

    const settings = [
      ...(isIgnored ? ['`failurePolicy: Fail`'] : []),
      ...(openClusters.some((name) => clusters[name]?.failClosed === false) ? ['`failClosed: true`'] : []),
    ];
    const fix = `set ${settings.join(' and ')}`;
    return [
      `policy ${policy.name}: an outage of the function would admit unsigned images in ${someOf(openClusters, 'clusters')}; ${fix}`,
    ];
  });
}
