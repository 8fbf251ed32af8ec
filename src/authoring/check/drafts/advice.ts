/**
 * Points out where a param of a shipped policy is a better fix than the exceptions that `--draft-exceptions` has
 * drafted. output.ts prints each line as a YAML comment above the drafts, so it must have no line break.
 *
 * Shipped policies are recognised only by their names, which must be those of the catalog.
 */
import { groupBy } from '#engine/values';
import type { DraftedException } from './documents.ts';

/** The policies whose `params.yaml` is the usual place for what they deny, and what to write there. */
const SETTINGS: ReadonlyMap<string, string> = new Map([
  ['certificate-issuers', 'the namespace'],
  ['cluster-admins', 'the subjects'],
  ['host-path-volumes', 'the folder'],
  ['ingress-classes', 'the namespace'],
  ['priority-classes', 'the namespace'],
  ['service-types', 'the namespace'],
]);

/** The hosts that the policy `image-registries` takes for Docker Hub. */
const DOCKER_HUB = ['docker.io', 'index.docker.io', 'registry-1.docker.io'];

/** Anybody can publish in these, as in Docker Hub, so only an organisation there can be trusted. */
const OPEN_REGISTRY = /^(?:ghcr\.io|quay\.io|(?:\w+\.)?gcr\.io|public\.ecr\.aws|registry\.gitlab\.com|.*\.pkg\.dev)$/;

/**
 * Suggests params to set instead of some of the drafts. Maps each line of advice to the drafts that following it would
 * remove or shorten.
 */
export function paramAdvice(drafts: readonly DraftedException[]): ReadonlyMap<string, readonly DraftedException[]> {
  const advice = new Map<string, readonly DraftedException[]>();
  const draftsOf = (policy: string): readonly DraftedException[] =>
    drafts.filter(({ spec }) => spec.policies.includes(policy));

  for (const [policy, what] of SETTINGS)
    if (draftsOf(policy).length > 0)
      advice.set(`For a lasting need, list ${what} in the params of ${policy} instead.`, draftsOf(policy));

  const uses = draftsOf('image-registries').flatMap((draft) =>
    [...new Set(draft.spec.images?.map(trustablePrefix))].map((prefix) => ({ prefix, draft })),
  );
  for (const [prefix, group] of groupBy(uses, (use) => use.prefix)) {
    const using = group.map(({ draft }) => draft);
    const workloads = using.flatMap(({ spec }) => spec.objects).length;
    if (workloads > 1)
      advice.set(
        `${workloads} workloads use ${prefix}: if you trust it, list it in the params of image-registries instead.`,
        using,
      );
  }
  return advice;
}

/**
 * Returns the prefix to trust for an image's repository: its registry, and on an open registry also its owner. For
 * example `registry.k8s.io/`, `quay.io/cilium/`, or `docker.io/library/` for `nginx`. A repository without an owner,
 * such as `k8s.gcr.io/pause`, is its own prefix.
 */
function trustablePrefix(repository: string): string {
  const hasRegistry = /^(?:[^/]*[.:A-Z][^/]*|localhost)\//.test(repository);
  const [registry = '', ...path] = (hasRegistry ? repository : `docker.io/${repository}`).split('/');
  const owner = path.length > 1 ? path[0] : undefined;

  if (DOCKER_HUB.includes(registry)) return `docker.io/${owner ?? 'library'}/`;
  if (!OPEN_REGISTRY.test(registry)) return `${registry}/`;
  return owner === undefined ? repository : `${registry}/${owner}/`;
}
