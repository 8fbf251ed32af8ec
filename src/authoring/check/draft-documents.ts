/** From drafts to documents of kind Exception. A workload that needs the same in several clusters gets one exception for all of them. */
import { parseCluster, type ViewRequest } from '#authoring/simulate';
import { groupsOf } from '#engine/values';
import type { DraftScope } from './draft-scopes.ts';

export interface Draft extends DraftScope {
  readonly reason: string;
  readonly owner: string | undefined;
  /** The cluster, or the group of clusters, that has these objects. */
  readonly view: ViewRequest;
}

interface Terms {
  /** The last day: `2027-03-31`. */
  readonly expires: string;
  /** The names of the exceptions that exist, also expired ones. */
  readonly taken: readonly string[];
}

export function exceptionsOf(drafts: readonly Draft[], { expires, taken }: Terms): readonly object[] {
  const needs = drafts.flatMap(({ objects, view, ...need }) => objects.map((object) => ({ need, object, view })));
  const ofWorkloads = groupsOf(needs, ({ need, object }) => JSON.stringify([need, object])).map((group) => ({
    ...group[0],
    clusters: group.flatMap(({ view }) => parseCluster(view).cluster ?? []),
  }));
  const names = new Set(taken);
  return groupsOf(ofWorkloads, ({ need, clusters }) => JSON.stringify([need, clusters])).map((group) => {
    const { need, clusters, view } = group[0];
    const { policy, namespace, reason, owner, opensAllContainers, ...narrowing } = need;
    const stem = [policy, clusters.length === 1 && clusters[0], namespace].filter(Boolean).join('.');
    const selector = clusters.length === 0 && view.cluster ? { annotations: { 'postern/clusters': view.cluster } } : {};
    return {
      apiVersion: 'postern.dev/v1',
      kind: 'Exception',
      metadata: { name: freeName(stem, names), ...selector },
      spec: {
        policies: [policy],
        ...narrowing,
        ...(clusters.length === 0 ? {} : { clusters }),
        ...(namespace === '' ? {} : { namespaces: [namespace] }),
        objects: group.map(({ object }) => object),
        reason: `${reason} ${coverageOf(narrowing)}${opensAllContainers ? ' It holds for every container, also for a new one.' : ''}`,
        owner: owner ?? (namespace || 'cluster administrators'),
        expires,
      },
    };
  });
}

/** Adds the name to `taken`. */
function freeName(stem: string, taken: Set<string>): string {
  let name = stem;
  for (let count = 2; taken.has(name); count++) name = `${stem}.${count}`;
  taken.add(name);
  return name;
}

function coverageOf({ allow }: Pick<DraftScope, 'allow'>): string {
  if (!allow) return 'The exception covers all values, not only those of that day.';
  return `The exception covers only the listed ${Object.keys(allow).join(' and ')}, and any value of other fields that its checks read.`;
}
