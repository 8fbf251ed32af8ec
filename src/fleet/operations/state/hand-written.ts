/** What `status` can say of hand-written webhooks. They have no probe, so it can only read them. */
import { type MissedResource, missedByRules } from '#compiler/webhook';
import { type Phase, viewOf } from '#engine/policy';
import { connectionOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { configurationNames, handWrittenIn, usesOnlyHandWritten, webhooksOfPhase } from '../objects/hand-written.ts';
import { failsClosed, isMutatingConfiguration, mutatingName } from '../objects/installed.ts';
import type { ObservedClusterState } from './cluster-state.ts';

/** Compares a cluster's webhooks with its policies, if all are hand-written. Rejects like `Archive.policies`. */
export async function readMissedRules(
  { archive }: Fleet,
  { cluster, wanted, observed: { installed } }: ObservedClusterState,
): Promise<ObservedClusterState['missedRules']> {
  if (!usesOnlyHandWritten(installed, cluster)) return undefined;

  const view = viewOf(await archive.policies(wanted.digest), wanted);
  const handWritten = handWrittenIn(installed, cluster);
  const missedIn = (phase: Phase): readonly MissedResource[] =>
    missedByRules(view, phase, webhooksOfPhase(handWritten, phase));
  return { mutate: missedIn('mutate'), validate: missedIn('validate') };
}

const PHASE_WORDS = [
  { phase: 'mutate', kind: 'mutating', effect: 'get no patch' },
  { phase: 'validate', kind: 'validating', effect: 'are admitted unchecked' },
] as const;

/** Describes the result of `readMissedRules`, with a line for each phase that misses something. */
export function missedRulesLines(name: string, missedRules: ObservedClusterState['missedRules']): readonly string[] {
  if (!missedRules) return [];

  const lines = PHASE_WORDS.filter(({ phase }) => missedRules[phase].length > 0).map(({ phase, kind, effect }) => {
    const requests = missedRules[phase].map(({ resource, operations }) => `${resource} (${operations.join(', ')})`);
    return `${name}: these requests ${effect} until you add them to the \`rules\` of a ${kind} webhook that calls /${phase}: ${requests.join(', ')}`;
  });

  const covered = lines.length === 0 ? 'its `rules` have all that the policies match, but ' : '';
  return [...lines, `${name}: ${covered}the selectors and match conditions of its webhooks are not checked`];
}

/** Describes the hand-written configurations that stand beside generated ones, and that no sync replaces. */
export function leftConfigurationsProblem({ name, cluster, observed }: ObservedClusterState): string | undefined {
  const { mutateFirst, failClosed } = connectionOf(name, cluster);
  const left = handWrittenIn(observed.installed, cluster).filter(
    (configuration) =>
      configuration.metadata.name !== (isMutatingConfiguration(configuration) ? mutatingName(mutateFirst) : 'postern'),
  );
  if (left.length === 0) return undefined;

  const caution =
    failsClosed(left) && !failClosed ? '. To keep their `failurePolicy: Fail`, first let the cluster fail closed' : '';
  return `hand-written webhooks call the function beside the generated ones, so policies run twice: remove them from ${configurationNames(left)}${caution}`;
}
