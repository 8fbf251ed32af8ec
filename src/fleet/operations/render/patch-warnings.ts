/**
 * Warns of denials that depend on a patch, which an outage skips. A pair of policies has one of three outcomes: an
 * object shows the dependency, the analysis of fields rules it out, or it is not known.
 */

import { type RepairedObject, repairedObject } from '#authoring/lint';
import type { TestText } from '#authoring/simulate/samples';
import { type PatchDependency, patchDependencies, type Routing } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import { groupsOf, memoFor, stringAt, stringifyJson } from '#engine/values';
import type { Connection } from '../documents/connection.ts';
import type { WantedNativeCopies } from '../installation/native-copies.ts';
import { LOCAL_SERVICE } from '../pods/local-copy.ts';

const REMEDIES = [
  '`postern check --outage` lists the workloads. Write the patched values into their manifests',
  'run a local copy',
  'or give the validation `failurePolicy: Ignore`, with which an outage admits all that it denies (docs/guides/fail-modes.md#a-denial-that-depends-on-a-patch)',
].join(', ');

/** Clusters with equal views share the trials. */
const evidence = memoFor<RepairedObject | undefined>();

/**
 * Gives a warning for each object that shows a dependency, and one for all pairs that are not known. A mutation with
 * a native copy patches in an outage too.
 *
 * A cluster with a local copy gets none, because that copy goes on patching while the function is down.
 */
export function patchWarnings(
  routing: Routing,
  view: CompiledPolicies,
  { policies, mutations }: WantedNativeCopies,
  { service }: Connection,
  tested?: readonly TestText[],
): readonly Diagnostic[] {
  if (service === LOCAL_SERVICE) return [];

  const isSkipped = ({ mutation }: PatchDependency): boolean =>
    !mutations.some(({ policy }) => policy.name === mutation.name);
  const pairs = patchDependencies(routing, view, policies)
    .filter(isSkipped)
    .map((pair) => ({
      validation: pair.validation.name,
      mutation: pair.mutation.name,
      object: evidence(view, bindingsOf(pair), () => repairedObject(pair, view, tested)),
    }));
  const shown = groupsOf(
    pairs.flatMap(({ object, ...names }) => (object ? [{ ...names, object }] : [])),
    ({ validation, mutation }) => `${validation} ${mutation}`,
  ).map(([first]) => first);

  // A further mutation would change nothing in the advice for a validation that has its warning.
  const unknown = pairs.filter(({ validation }) => !shown.some((pair) => pair.validation === validation));

  return [
    ...groupsOf(shown, ({ mutation, object }) => `${mutation} ${stringifyJson(object.manifest)}`).map((group) =>
      shownWarning(
        group.map(({ validation }) => validation),
        group[0].mutation,
        group[0].object,
      ),
    ),
    ...(unknown.length > 0 ? [unknownWarning(unknown)] : []),
  ];
}

function bindingsOf({ validation, mutation }: PatchDependency): string {
  return `${validation.bindings[0]?.name} ${mutation.bindings[0]?.name}`;
}

function shownWarning(
  validations: readonly string[],
  mutation: string,
  { manifest, place }: RepairedObject,
): Diagnostic {
  const { apiVersion: _, kind: __, ...fields } = manifest;
  const example = place === undefined ? `this one does: ${stringifyJson(fields)}` : `that in ${place} does`;
  return {
    severity: 'warning',
    code: 'depends-on-patch',
    message: `a ${stringAt(manifest, 'kind')} can satisfy ${validations.join(', ')} only through a patch of ${mutation}, as ${example}. An outage skips the patch and refuses it`,
    lists: [validations, [mutation]],
    help: REMEDIES,
  };
}

function unknownWarning(pairs: readonly Readonly<Record<'validation' | 'mutation', string>>[]): Diagnostic {
  const validations = [...new Set(pairs.map(({ validation }) => validation))];
  const mutations = [...new Set(pairs.map(({ mutation }) => mutation))];
  return {
    severity: 'warning',
    code: 'depends-on-patch-unknown',
    message: `it is not known whether an object needs a patch of ${mutations.join(', ')} to satisfy ${validations.join(', ')}`,
    lists: [validations, mutations],
    help: '`postern check --outage` shows whether one of yours does',
  };
}
