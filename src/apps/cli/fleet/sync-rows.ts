/** The rows of a sync's report. What several clusters have in common stands once, so that the one that differs is seen. */

import { sep } from 'node:path';
import { someOf } from '#authoring/output';
import { groupBy, groupsOf, plural } from '#engine/values';
import { bindingText, type SyncResult } from '#fleet/operations';

export type SyncedCluster = SyncResult['clusters'][number];

export interface Row {
  /** A name, or how many clusters the row is for. */
  readonly title: string;
  /** The clusters that the title counts. Empty when the title is one cluster's name, or stands for all clusters. */
  readonly names: readonly string[];
  /** The cluster's state. Absent in a row of lines that the clusters share. */
  readonly state?: { readonly text: string; readonly colour: 'red' | 'yellow' | 'green' | 'bold' };
  readonly lines: readonly string[];
}

/** Up to so many clusters with the same result get a row each. */
const MOST_ALIKE = 5;
/** Up to so many names make a title. */
const MOST_NAMED = 3;

/**
 * First the lines that clusters share, then the result of each cluster with its own lines. `failureLabel` names the state
 * of a cluster with a `failure`.
 */
export function rowsOf(
  { clusters, moves }: Pick<SyncResult, 'clusters' | 'moves'>,
  isDryRun: boolean,
  failureLabel: (result: SyncedCluster) => string = () => 'failed',
): readonly Row[] {
  const namedAbove = listNamedBindings(moves);
  const all = clusters.flatMap((one) =>
    linesOf(one, namedAbove).map((line) => ({ name: one.name, line: withoutName(line, one.name) })),
  );
  const owners = groupBy(all, ({ line }) => line);
  const repeated = [...owners]
    .filter(([, some]) => some.length > 1)
    .map(([line, some]) => ({ line, names: some.map(({ name }) => name) }));
  const shared = groupsOf(repeated, ({ names }) => names.join(' '));
  const heading = (names: readonly string[]): Pick<Row, 'title' | 'names'> => {
    if (names.length <= MOST_NAMED) return { title: names.join(', '), names: [] };
    const count = plural(names.length, 'cluster');
    return names.length === clusters.length ? { title: `all ${count}`, names: [] } : { title: count, names };
  };
  const own = clusters.map((one) => ({
    ...heading([one.name]),
    state: stateOf(one, isDryRun, failureLabel(one)),
    lines: linesOf(one, namedAbove).filter((line) => owners.get(withoutName(line, one.name))?.length === 1),
  }));
  const withoutLines = own.filter(({ lines }) => lines.length === 0);
  const alike = groupBy(withoutLines, ({ state }) => state.text);
  return [
    ...shared.map((some) => ({ ...heading(some[0].names), lines: some.map(({ line }) => line) })),
    ...own.flatMap((row) => {
      const names = row.lines.length === 0 ? (alike.get(row.state.text) ?? []).map(({ title }) => title) : [];
      if (names.length <= MOST_ALIKE) return [row];
      return names[0] === row.title ? [{ ...row, ...heading(names) }] : [];
    }),
  ];
}

/** Lists the changed bindings that the lines of the channels name, in the form of a cluster's `updates`. */
function listNamedBindings(moves: SyncResult['moves']): ReadonlySet<string> {
  const text = moves.flatMap(({ changesByPolicy }) => changesByPolicy).join('\n');
  const matches = text.matchAll(/~ (?:ValidatingAdmissionPolicyBinding|\S+ binding) ([^\s,]+)/g);
  return new Set([...matches].map(([, name]) => `ValidatingAdmissionPolicyBinding ${name}`));
}

/**
 * What a sync changes in a cluster. A binding that goes from Warn to Deny is one change. A long list is cut, because the
 * changes of the channel have it already, but never one of what the cluster loses. A changed Deny binding is cut only
 * if it is in `namedAbove`: a cluster can also get it by moving to another channel, or by catching up with its own.
 */
export function describeClusterChanges(result: SyncedCluster, namedAbove?: ReadonlySet<string>): readonly string[] {
  const { actions, gains = [], loses = [], updates = [], switches = [], failure, delivered } = result;
  const isDone = failure === undefined || delivered;
  const switched = new Set(
    switches.flatMap(({ binding, from, to, hasOtherChanges }) => [
      bindingText(from, binding),
      bindingText(to, binding),
      ...(hasOtherChanges ? [] : [`ValidatingAdmissionPolicyBinding ${binding}`]),
    ]),
  );
  const unswitched = (objects: readonly string[]): readonly string[] =>
    objects.filter((object) => !switched.has(object));
  const said = (verb: string, verbs: string, objects: readonly string[]): readonly string[] =>
    objects.map((object) => `${isDone ? verbs : `is to ${verb}`} ${object}`);
  const listSwitches = (isToDeny: boolean): readonly string[] =>
    switches
      .filter(({ to }) => to.includes('Deny') === isToDeny)
      .map(({ binding, from, to }) => `binding ${binding} from ${from} to ${to}`);

  const unnamedDenials = unswitched(result.updatedDenials ?? []).filter((object) => !namedAbove?.has(object));
  const otherUpdates = unswitched(updates).filter((object) => !unnamedDenials.includes(object));

  return [
    ...joinActions(actions),
    ...said('lose', 'loses', unswitched(loses)),
    ...said('switch', 'switches', [...listSwitches(false), ...abridge(listSwitches(true))]),
    ...said('gain', 'gains', abridge(unswitched(gains))),
    ...said('update', 'updates', [...unnamedDenials, ...abridge(otherUpdates)]),
  ];
}

/** Up to so many objects get a line each. */
const MAX_LISTED = 4;

/** Makes one line of a long list. Exceptions take something from a cluster, so they get another, which is whole. */
function abridge(objects: readonly string[]): readonly string[] {
  if (objects.length <= MAX_LISTED) return objects;

  const isException = (object: string): boolean => object.startsWith('Exception ');
  const others = objects.filter((object) => !isException(object));
  return [someOf(others, 'objects'), objects.filter(isException).join(', ')].filter((line) => line !== '');
}

/** The actions of which a first sync has many. The groups are the start that they share, their object, and their end. */
const REPEATED_ACTIONS = [/^(look-ups may [a-z ]+ )(\S+ \(\S+\))(.*)$/, /^(apply )(\S+ \S+)()$/];

/** A cluster's webhooks, with a native policy, still get a line each. */
const MAX_ALIKE_ACTIONS = 6;

/** Makes one line of many actions that differ only in their object. It names each object. */
function joinActions(actions: readonly string[]): readonly string[] {
  const parsed = actions.map((action) => {
    const [, start = action, object = '', end = ''] =
      REPEATED_ACTIONS.map((form) => form.exec(action)).find(Boolean) ?? [];
    return { action, start, object, end };
  });

  return parsed.flatMap((line) => {
    const alike = parsed.filter(({ start, end }) => start === line.start && end === line.end);
    if (alike.length <= MAX_ALIKE_ACTIONS) return line.action;
    return line === alike[0] ? `${line.start}${alike.map(({ object }) => object).join(', ')}${line.end}` : [];
  });
}

function linesOf(result: SyncedCluster, namedAbove: ReadonlySet<string>): readonly string[] {
  const outage = result.outage && result.failure === undefined ? [result.outage.summary] : [];
  return [...new Set([...describeClusterChanges(result, namedAbove), ...outage])];
}

/** The path of an exported file has the name of its cluster as a folder or as a file. */
function withoutName(line: string, name: string): string {
  return line
    .replace(`${sep}${name}${sep}`, `${sep}<cluster>${sep}`)
    .replace(`${sep}clusters${sep}${name}.yaml`, `${sep}clusters${sep}<cluster>.yaml`);
}

function stateOf(result: SyncedCluster, isDryRun: boolean, failedText: string): NonNullable<Row['state']> {
  const { failure, enforcing, waiting } = result;
  if (failure !== undefined) return { text: `${failedText}: ${failure}`, colour: 'red' };
  if (waiting !== undefined)
    return { text: `${isDryRun ? 'takes two syncs: the second' : 'the next sync'} ${waiting}`, colour: 'yellow' };
  if (enforcing !== undefined) return { text: `enforcing revision ${enforcing}`, colour: 'green' };
  const planned = describeClusterChanges(result).length > 0 ? 'to change' : 'follows its channel without a change';
  return { text: isDryRun ? planned : 'exported, not verified', colour: 'bold' };
}
