/**
 * The setting `mutateFirst`, which moves the mutating webhooks between the configurations `postern` and `0-postern`.
 * Two objects cannot change at once. A request that meets neither would be stored without its mutations, so each
 * delivery fills the new configuration before it empties the old one.
 */

import { someOf } from '#authoring/output';
import { mayDenyFirstConfiguration } from '#compiler/native';
import {
  type CommentedDocument,
  inversionsIn,
  lateNamespaceSelectorsIn,
  NO_AKS_EXEMPTIONS,
  type Routing,
} from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import { groupsOf } from '#engine/values';
import { wayOf } from '#fleet/project';
import { type Connection, connectionOf } from '../documents/connection.ts';
import { earlyConfigurations, hasBothNames, mutatingName } from '../objects/installed.ts';
import { ORDER_PAGE } from '../objects/neighbours.ts';
import { type RenderInput, wantedSettings } from './input.ts';

/** Whether the cluster, or the last export, has webhooks under the name that `connection` does not use. */
function hasOtherName({ observed, given }: RenderInput, { mutateFirst }: Connection): boolean {
  return [observed.installed, given.lastRendered?.installed]
    .flatMap(earlyConfigurations)
    .some(({ metadata }) => metadata.name === mutatingName(!mutateFirst));
}

/** Whether `mutateFirst` changes now, or webhooks are left under the name that it no longer uses. */
export function isSwitchingOrder(input: RenderInput, connection: Connection): boolean {
  const { before } = input.published.documents;
  const isChanged = before && connectionOf(input.request.name, before).mutateFirst !== connection.mutateFirst;
  return isChanged || hasOtherName(input, connection);
}

/**
 * Whether `mutateFirst` must wait for a later export.
 *
 * Flux tries all files as a dry run before it applies any. If a native copy denied `0-postern`, the new copy that
 * allows it would never arrive. So that copy goes first, in an export of its own.
 */
export function waitsForNativeCopies(input: RenderInput): boolean {
  const { request, published, observed, given } = input;
  const isWanted = wantedSettings(input).mutateFirst;
  if (!isWanted || wayOf(request.delivery).nativeCopies !== 'together') return false;
  if (connectionOf(request.name, published.documents.before).mutateFirst) return false;

  return (observed.natives ?? given.exportedNatives ?? []).some(mayDenyFirstConfiguration);
}

/**
 * Builds the mutating configuration with the name from before a change of `mutateFirst`, without webhooks. Files cannot
 * just drop it: `kubectl apply` would keep it for ever, and Argo CD would prune it before it creates the new one.
 */
export function vacatedConfiguration(input: RenderInput, connection: Connection): CommentedDocument {
  const annotations = {
    // Argo CD applies the objects of one wave at the same time.
    'argocd.argoproj.io/sync-wave': '1',
    // Kustomize drops an object with this annotation, so Flux prunes it, and does that last.
    ...(isPrunedByFlux(input, connection) && { 'config.kubernetes.io/local-config': 'true' }),
  };

  return {
    object: {
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'MutatingWebhookConfiguration',
      metadata: { name: mutatingName(!connection.mutateFirst), labels: NO_AKS_EXEMPTIONS, annotations },
      webhooks: [],
    },
    comments: [],
  };
}

/**
 * Whether the vacated configuration is pruned, and not applied without webhooks.
 *
 * Flux applies objects by name, so it would empty `0-postern` before it fills `postern`. And its server-side apply
 * cannot remove webhooks that `sync` has applied too. If a cluster is seen with both configurations, the way that was
 * chosen has failed, as pruning does with `kubectl apply -k`. The other way is then safe.
 */
function isPrunedByFlux({ observed }: RenderInput, { mutateFirst, record }: Connection): boolean {
  // Only a sync that applies objects records `native` (deliver/apply.ts), if need be as an empty list. So the field
  // shows that there was such a sync, whether or not the cluster has native copies.
  const wasAppliedBySync = record.native !== undefined;
  // These are the two cases above. Without `mutateFirst`, the vacated configuration is `0-postern`.
  const prefersPruning = !mutateFirst || wasAppliedBySync;
  return hasBothNames(observed.installed) ? !prefersPruning : prefersPruning;
}

/** Warns of the mutations that can run twice while both mutating configurations exist. */
export function switchWarning(
  input: RenderInput,
  connection: Connection,
  view: CompiledPolicies,
): readonly Diagnostic[] {
  const runOnce = view.mutating
    .filter(({ reinvocationPolicy, bindings }) => reinvocationPolicy !== 'IfNeeded' && bindings.length > 0)
    .map(({ name }) => name);
  if (runOnce.length === 0 || !hasOtherName(input, connection)) return [];

  return [
    {
      severity: 'warning',
      code: 'order-switch',
      message: `for a moment both mutating configurations exist, so that no request misses its mutations: ${someOf(runOnce, 'policies')} can then run twice in spite of \`reinvocationPolicy: Never\``,
      help: `if a second run does harm, first let the policy test for its own result: ${ORDER_PAGE}`,
    },
  ];
}

/** Warns of each mutation that runs before one with an earlier name, if both can use the same fields. */
export function inversionWarnings(
  connection: Connection,
  routing: Routing,
  view: CompiledPolicies,
): readonly Diagnostic[] {
  // In an inversion, `first` should run first by its name, but `second` does.
  const inversions = inversionsIn(routing, view);
  const overtaking = new Set(inversions.map(({ second }) => second.policy.name));

  return [...overtaking].map((name) => {
    const overtaken = inversions
      .filter(({ second }) => second.policy.name === name)
      .map(({ first }) => first.policy.name);
    return {
      severity: 'warning',
      code: 'out-of-order',
      message: `the mutation ${name} runs before ${someOf([...new Set(overtaken)], 'policies')}, against the order of their names, and they can use the same fields`,
      help: inversionFix(connection),
    };
  });
}

function inversionFix(connection: Connection): string {
  if (!connection.mutateFirst) return `set \`mutateFirst: true\` in postern.yaml: ${ORDER_PAGE}`;

  // Ranges would repair the order, so the compiler has given them up. Their bounds are made from
  // the names of policies, and go into the webhook's name, whose length is limited (`LONGEST_ENTRY_NAME` in
  // compiler/webhook/plain-entry.ts).
  return 'give these policies shorter names';
}

/** Warns of each mutation of Namespaces whose selector sees the patch of another. A native policy's would not. */
export function lateSelectorWarnings(
  { mutateFirst }: Connection,
  routing: Routing,
  view: CompiledPolicies,
): readonly Diagnostic[] {
  const pairs = lateNamespaceSelectorsIn(routing, view);
  const merge = 'let one policy set both labels, or test the label in a match condition instead of the selector';

  return groupsOf(pairs, ({ selecting }) => selecting.policy.name).map((group) => {
    const writers = [...new Set(group.map(({ writer }) => writer.policy.name))];
    return {
      severity: 'warning',
      code: 'late-selector',
      message: `${someOf(writers, 'policies')} can change a Namespace's label before the selector of the mutation ${group[0].selecting.policy.name} is matched, so that mutation can get other Namespaces than a native policy would`,
      help: `${mutateFirst ? merge : `set \`mutateFirst: true\` in postern.yaml, or ${merge}`}: ${ORDER_PAGE}`,
    };
  });
}
