/** The policies by which an audit judges a cluster. */
import { withoutNamespaces } from '#authoring/simulate';
import { excludedNamespacesOf, inWebhookOrder } from '#compiler/webhook';
import { type CompiledPolicies, decidingLike, viewOf } from '#engine/policy';
import type { Project } from '#fleet/project';
import type { Channel, Cluster } from '#runtime/bundle';
import type { View } from '../bundles/archive.ts';
import {
  connectionOf,
  declaredIn,
  namespacesWithoutPolicies,
  orderOptionsOf,
  routingOptionsOf,
} from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { firstLabels, sideView, wantedView } from '../rollout/views.ts';

/**
 * A bundle as one cluster enforces it. A sender stores it in its audit, and commands compare that with their own as
 * JSON. So with a new field, each audit of an older sender would count as out of date.
 */
export interface EnforcedView extends Required<View> {
  /** The namespaces in which no policy applies, as names or patterns. */
  readonly excluded: readonly string[];
}

export interface AuditViews {
  readonly present: EnforcedView;
  readonly shadow: EnforcedView | undefined;
}

/** What a sync does to one cluster. */
export interface Transition {
  readonly name: string;
  /** Both are absent for a cluster that is not connected yet. */
  readonly cluster: Cluster | undefined;
  readonly present: EnforcedView | undefined;
  readonly next: EnforcedView;
}

/**
 * Describes what a sync does to a cluster. The present view has the excluded namespaces from the store, and the next
 * one those from postern.yaml.
 */
export function transitionOf(
  project: Project,
  name: string,
  cluster: Cluster | undefined,
  before: View | undefined,
  after: Required<View>,
): Transition {
  const { hasSender } = connectionOf(name, cluster).record;
  const present = cluster &&
    before && { digest: before.digest, labels: before.labels ?? {}, excluded: excludedIn(name, cluster) };
  const excluded = namespacesWithoutPolicies(project, declaredIn(project, name) ?? {}, hasSender);
  return { name, cluster, present, next: { ...after, excluded } };
}

/** What a connected cluster should enforce, and the shadow of its channel. */
export function auditViews(name: string, cluster: Cluster, channel: Channel): AuditViews {
  const excluded = excludedIn(name, cluster);
  const wanted = wantedView(channel, name, firstLabels(name, cluster));
  const { candidate } = channel;
  const shadow = candidate?.shadow && sideView(candidate, name, wanted.labels);
  return { present: { ...wanted, excluded }, shadow: shadow && { ...shadow, excluded } };
}

function excludedIn(name: string, cluster: Cluster): readonly string[] {
  return excludedNamespacesOf(routingOptionsOf(connectionOf(name, cluster)));
}

/**
 * Loads the policies of a view as the cluster runs them: with the exceptions that hold now, without its excluded
 * namespaces, deciding like its version of Kubernetes, and mutating in the order that its `settings` give. Rejects with
 * `StoreError` or `BundleError`.
 */
export async function loadViewPolicies(
  { archive, now }: Fleet,
  name: string,
  { digest, labels, excluded }: EnforcedView,
  { kubernetes, celCosts }: { readonly kubernetes?: string | undefined; readonly celCosts?: string | undefined },
  settings: Parameters<typeof orderOptionsOf>[0],
): Promise<CompiledPolicies> {
  const view = viewOf(await archive.policies(digest), { cluster: name, labels, now: now() });
  const ordered = inWebhookOrder(view, orderOptionsOf(settings, kubernetes));
  return decidingLike(withoutNamespaces(ordered, excluded), kubernetes, celCosts);
}
