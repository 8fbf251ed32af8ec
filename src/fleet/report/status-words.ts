/** The words for the state of clusters, which `postern status` and the console share. It runs in the browser too. */

import { formatShortWarning } from '#authoring/output/short-lists.ts';
import { someOf } from '#authoring/output/some-of.ts';
import { age } from '#authoring/output/table.ts';
import { groupBy, plural } from '#engine/values';
import type { FleetStatus } from '#fleet/operations';

type Cluster = FleetStatus['clusters'][number];

/** `status -o json` calls a suspended cluster `failing`, and a removed one `not verified`. People must see that somebody meant it. */
export type ShownState = Cluster['state'] | 'suspended' | 'removed';

export function shownState({ state, suspended, removed }: Cluster): ShownState {
  if (suspended) return 'suspended';
  return removed ? 'removed' : state;
}

/** Like `enforcing revision 4 (canary)`. */
export function stateText(cluster: Cluster): string {
  const [state, { revision, canary, bindings, suspensions }] = [shownState(cluster), cluster];
  if (state === 'suspended') return state;
  if (bindings === 0) return `${state === 'enforcing' ? 'enforcing nothing' : state}: no binding applies to it`;

  const notes = [...(canary ? ['canary'] : []), ...(suspensions ? [`${suspensions.length} suspended`] : [])];
  const text = state === 'enforcing' ? `enforcing revision ${revision}` : state;
  return notes.length > 0 ? `${text} (${notes.join(', ')})` : text;
}

/**
 * Says when the cluster's sender last reported. Empty unless the state comes from the cluster's sender. `now` is in
 * milliseconds since the epoch.
 */
export function senderText({ sender }: Cluster, now: number): string {
  if (!sender) return '';
  if (sender.time === undefined) return 'no report from its sender';
  return sender.isSilent ? `sender silent for ${age(sender.time, now)}` : `reported ${age(sender.time, now)} ago`;
}

/** By the code of a warning, what it adds to the row of its cluster. */
const OUTAGE_NOTES: Readonly<Record<string, string>> = {
  'waits-for-probe': 'not closed yet',
  'depends-on-patch': 'can refuse what needs a patch',
  'timeouts-add-up': 'can time out',
};

/** What happens to the requests that policies match, while the function does not answer. It is true without the lines below the table. */
export function outageText(cluster: Cluster): string {
  const { outage, failClosed, outageWarnings = [], suspended, remainingBindings } = cluster;
  if (remainingBindings) return 'native copies deny';
  // Only its files are known to be suspended. `failClosed` is that of the webhooks before, which it may still have.
  if (suspended && failClosed) return 'not verified';
  if (outage?.isAssumed) return 'not verified';
  if (outage?.outdated) return 'out of date';
  if (!outage && failClosed === undefined) return '-';

  const notes = new Set(outageWarnings.flatMap(({ code }) => OUTAGE_NOTES[code] ?? []));
  return [...refusalTexts(cluster), ...notes].join('; ');
}

function refusalTexts({ outage, failClosed, denyBindings }: Cluster): readonly string[] {
  const { total = 0, holding = 0 } = denyBindings ?? {};
  const refusesCompliant = outage ? outage.refusesAll.length > 0 : failClosed;
  const hasValidation = outage?.refusesViolators.some((name) => !outage.refusesUnpatched?.includes(name));
  const refusesViolators = holding > 0 || Boolean(hasValidation || (failClosed && outage?.patches));
  const count = `${holding} of ${plural(total, 'Deny binding')} ${holding === 1 || total === 1 ? 'holds' : 'hold'}`;

  if (refusesCompliant) return ['refuses requests', ...(holding < total ? [count] : [])];
  if (!refusesViolators) return [outage?.refusesUnpatched ? 'refuses what needs a patch' : 'admits requests'];
  return [holding < total ? count : 'refuses violators'];
}

/** Why clusters are not enforcing, with the fix. A reason that several clusters have stands once. */
export function reasonLines(clusters: readonly Cluster[]): readonly string[] {
  const reasons = clusters.flatMap(({ name, state, suspended, reason, unmet = [] }) => {
    if (reason === undefined) return [];
    const further = unmet.slice(1).map((one) => `also ${one.state}: ${one.reason}`);
    return [`${suspended ? 'suspended' : state}: ${reason}`, ...further].map((text) => ({ name, text }));
  });
  return [...groupBy(reasons, ({ text }) => text)].map(([text, some]) => {
    const names = some.map(({ name }) => name);
    return `${names.length > 1 ? 'each of ' : ''}${someOf(names, 'clusters')} is ${text}`;
  });
}

/** What an outage does in the clusters that can refuse requests. A sentence that several clusters share stands once. */
export function outageLines(clusters: readonly Cluster[]): readonly string[] {
  const sentenceOf = ({ outage, fix }: Cluster): string => {
    const premise = outage?.isAssumed ? 'if the webhooks are as postern last wrote them, ' : '';
    return `${premise}${outage?.summary}${fix === undefined ? '' : `: ${fix}`}`;
  };
  const known = clusters.filter(({ outage }) => outage);
  return [...groupBy(known, sentenceOf)].map(([sentence, some]) => {
    const names = some.map(({ name }) => name);
    return `in ${someOf(names, 'clusters')}, ${sentence}`;
  });
}

/** The warnings about a missing probe, about timeouts, and about denials that depend on a patch. One that several clusters share stands once. */
export function outageWarningLines(clusters: readonly Cluster[]): readonly string[] {
  const warnings = clusters.flatMap(({ name, outageWarnings = [] }) =>
    outageWarnings.map((warning) => ({ name, text: formatShortWarning(warning) })),
  );
  return [...groupBy(warnings, ({ text }) => text)].map(([text, some]) => {
    const names = some.map(({ name }) => name);
    return `in ${someOf(names, 'clusters')}, ${text}`;
  });
}

/** The first seven digits of a Git commit, with what follows its hash. */
export function shortCommit(commit: string): string {
  return commit.replace(/(?<=^\w{7})\w+/, '');
}
