/** Where policies about images protect less than they seem to. */
import { someOf } from '#authoring/output';
import { extensionsOf } from '#compiler/compile';
import { type CompiledPolicies, registriesOf, viewOf } from '#engine/policy';
import type { DeclaredCluster } from '#fleet/project';

const VERIFYING = ['images.verify', 'images.attestations'];

/** The host in the attestors that `postern add` copies. */
const PLACEHOLDER = 'registry.invalid';

/** Warns of missing attestors, of those that still have the placeholder, and of image policies that fail open. */
export function imageWarnings(
  compiled: CompiledPolicies,
  clusters: Readonly<Record<string, DeclaredCluster>>,
): readonly string[] {
  const { attestors } = compiled;
  if (!attestors) return [];
  if (attestors.length === 0) return ['no Attestor names a registry, so no image is pinned: see docs/guides/images.md'];
  const unset = attestors.filter((attestor) => registriesOf(attestor).includes(PLACEHOLDER));
  return [
    ...unset.map(
      ({ name }) => `attestor ${name} is still for ${PLACEHOLDER}: write your repositories into its \`images\``,
    ),
    ...openImagePolicies(compiled, clusters),
  ];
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
    extensionsOf(policy).some((name) => VERIFYING.includes(name)),
  );

  return verifying.flatMap((policy) => {
    const isIgnored = policy.failurePolicy === 'Ignore';
    const open = Object.entries(clusters).flatMap(([name, { labels, failClosed }]) => {
      const [own] = viewOf({ ...compiled, validating: [policy] }, { labels }).validating;
      const denies = own?.bindings.some(({ validationActions }) => validationActions.includes('Deny'));
      return denies && (isIgnored || !failClosed) ? [name] : [];
    });
    if (open.length === 0) return [];

    const fix = `set ${isIgnored ? '`failurePolicy: Fail` and ' : ''}\`failClosed: true\``;
    return [
      `policy ${policy.name}: an outage of the function would admit unsigned images in ${someOf(open, 'clusters')}; ${fix}`,
    ];
  });
}
