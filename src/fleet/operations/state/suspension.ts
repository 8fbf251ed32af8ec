/** Describes a cluster whose webhooks `postern suspend` has switched off. */

import { shellCommand } from '#authoring/output';
import { referenceOf } from '#cluster-client';
import { listAt, plural } from '#engine/values';
import { wayOf } from '#fleet/project';
import { contextOf } from '../documents/connection.ts';
import { configurationNames, generatedIn, handWrittenIn, usesOnlyHandWritten } from '../objects/hand-written.ts';
import { isMutatingCopy } from '../objects/installed.ts';
import { isSuspended } from '../objects/suspend.ts';
import type { ObservedClusterState } from './cluster-state.ts';

/**
 * Returns the names of the native bindings that deny or patch. A suspension through Git removes only those that Flux or Argo CD
 * prunes, so one of a direct sync stays. Empty if they were not read.
 */
export function denyingBindings({ observed: { natives = [] } }: ObservedClusterState): readonly string[] {
  return natives
    .filter(
      (object) =>
        object['kind'] === 'MutatingAdmissionPolicyBinding' ||
        listAt(object, 'spec', 'validationActions').includes('Deny'),
    )
    .map((binding) => referenceOf(binding).name);
}

/** Says what a suspended cluster does, and what to do next. */
export function suspensionText(state: ObservedClusterState): string {
  const { project, name, cluster, delivery, fix } = state;

  const remaining = denyingBindings(state);
  if (remaining.length > 0) {
    const command = shellCommand(['postern', 'suspend', name, '--context', contextOf(project, name, cluster)]);
    const effect = state.observed.natives?.some(isMutatingCopy) ? 'deny or patch' : 'deny';
    const bindings = `${plural(remaining.length, 'native binding')} that can ${effect}, such as ${remaining[0]}`;
    return `its webhooks are off since \`postern suspend\`, but it still has ${bindings}: run \`${command}\``;
  }

  // A sync does not restore hand-written webhooks. It adds generated ones, which may fail open.
  const { installed } = state.observed;
  const handWritten = handWrittenIn(installed, cluster);
  if (handWritten.length > 0 && !isSuspended({ configurations: generatedIn(installed, cluster) })) {
    const step = usesOnlyHandWritten(installed, cluster) ? 'apply them again' : 'it has generated ones, so remove them';
    return `the hand-written webhooks in ${configurationNames(handWritten)} are off since \`postern suspend\`: ${step}`;
  }

  // After a direct suspension the files are right already, and only their next apply ends it.
  const resume = wayOf(delivery).appliesAtOnce ? '' : '. If you have paused Flux or Argo CD, resume it';
  const doubt = state.observed.natives ? '' : ', unless a native copy is left, which could not be checked';
  return `it admits everything since \`postern suspend\`${doubt}: ${fix}${resume}`;
}
