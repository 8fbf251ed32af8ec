/**
 * Notices a function that is too old for what a cluster has now, as after `wrangler rollback`. Such a function still
 * reads the cluster's documents, so no probe fails.
 */
import { someOf } from '#authoring/output';
import { type Cluster, FIRST_FORMAT, FIRST_RELEASE, isInEffect } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import { type EntryFeature, newestFeatureOf } from '../bundles/entry-formats.ts';
import { connectionOf } from '../documents/connection.ts';
import type { FunctionAnswer } from '../documents/deployed.ts';
import type { Fleet } from '../fleet.ts';
import type { Observation } from '../observe/observation.ts';
import { LOCAL_SERVICE } from '../pods/local-copy.ts';

export interface FormatQuestion {
  readonly name: string;
  readonly cluster: Cluster;
  readonly observed: Observation;
  /** The ids of the routings that the cluster has. */
  readonly routings: readonly string[];
  /** Asks the function at the project's `url` for the newest store format that it reads. */
  readonly functionFormat: () => Promise<FunctionAnswer>;
}

type FormatNeed = Omit<EntryFeature, 'isUsedBy'>;

/**
 * Describes what goes wrong because the function is too old, and the fix. Returns `undefined` if nothing does, or if
 * its version is not known. Rejects with `StoreError`.
 */
export async function olderFunctionProblem(fleet: Fleet, question: FormatQuestion): Promise<string | undefined> {
  const { name, cluster, observed } = question;
  const needs = [...(await webhookNeeds(fleet, question)), ...suspensionNeeds(cluster, fleet.now())];
  if (needs.length === 0) return undefined;

  const { service } = connectionOf(name, cluster);
  const format = service === undefined ? (await question.functionFormat()).format : serverFormat(observed);
  const unmet = needs.filter((need) => format !== undefined && format < need.format);
  const [newest] = unmet.toSorted((a, b) => b.format - a.format);
  if (!newest) return undefined;

  const harms = [...new Set(unmet.map(({ harm }) => harm))].join(', and ');
  const release = FIRST_RELEASE[newest.format];
  return `${serverText(service)} is older than ${release}, so it ${harms}: ${upgradeFix(service, release)}`;
}

async function webhookNeeds({ archive }: Fleet, { routings }: FormatQuestion): Promise<readonly FormatNeed[]> {
  const found = await Promise.all(routings.map((id) => unlessLost(archive.routing(id))));
  return found.flatMap((routing) => (routing && newestFeatureOf(routing.entries)) ?? []);
}

function suspensionNeeds({ suspensions = [] }: Cluster, now: number): readonly FormatNeed[] {
  const policies = suspensions.filter((suspension) => isInEffect(suspension, now)).map(({ policy }) => policy);
  const harm = `ignores the suspension of ${someOf(policies, 'policies')}`;
  return policies.length === 0 ? [] : [{ format: FIRST_FORMAT.suspensions, harm }];
}

/**
 * Returns the newest format that a server inside the cluster reads, according to the probe. Before `formatInProbes`, a
 * server does not state its format and a sender does not ask. So no answer means an old server only if it was asked.
 */
function serverFormat({ probed, reported, sender }: Observation): number | undefined {
  if (probed?.kind !== 'answered') return undefined;

  // With `reported`, the probe is the sender's. Otherwise it is this command's own.
  const wasAsked = !reported || (sender?.format ?? 0) >= FIRST_FORMAT.formatInProbes;
  return probed.report.format ?? (wasAsked ? FIRST_FORMAT.formatInProbes - 1 : undefined);
}

function serverText(service: string | undefined): string {
  if (service === undefined) return 'the function';
  return service === LOCAL_SERVICE ? 'its local copy' : `the server ${service}`;
}

function upgradeFix(service: string | undefined, release: string): string {
  const action = service === LOCAL_SERVICE ? 'sync with an `image` of' : 'deploy';
  return `${action} ${release} or newer (docs/operate/upgrade.md)`;
}
