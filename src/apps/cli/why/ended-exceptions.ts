/** When an exception ends, a workload is denied or patched although nobody has changed anything. */
import {
  activeExceptions,
  type CompiledException,
  type CompiledPolicies,
  exemptsByName,
  pluralsOf,
  withSampleSuffix,
} from '#engine/policy';
import { memo } from '#engine/values';
import { policiesOf, revisionIfKept, wantedLabelsOf } from '#fleet/operations';
import type { Project } from '#fleet/project';
import type { ObjectEvent } from '#fleet/report';
import { type BundleStore, type Cluster, digestFor } from '#runtime/bundle';

/** A sentence for each exception that had ended at an event, in the revision that answered. Rejects with `StoreError`. */
export async function notesOnEndedExceptions(
  project: Project,
  store: BundleStore,
  clusters: ReadonlyMap<string, Cluster>,
  events: readonly ObjectEvent[],
): Promise<readonly string[]> {
  const revisions = memo<ReturnType<typeof revisionIfKept>>(events.length);
  const bundles = memo<Promise<CompiledPolicies | undefined>>(events.length);

  const exceptionsAt = async ({ cluster: name, revision }: ObjectEvent): Promise<readonly CompiledException[]> => {
    const cluster = clusters.get(name);
    if (!cluster || revision === undefined) return [];

    const { channel } = cluster;
    const answering = await revisions(`${channel} ${revision}`, () => revisionIfKept(store, channel, revision));
    if (!answering) return [];

    const digest = digestFor(answering, name);
    const compiled = await bundles(digest, () => policiesOf(store, { channel: { digest } }));
    // At the time 0, none has ended.
    return compiled
      ? activeExceptions(compiled, { cluster: name, labels: wantedLabelsOf(project, name, cluster), now: 0 })
      : [];
  };

  const notes = new Set<string>();
  for (const event of events.filter(({ result }) => ['denied', 'failed', 'patched'].includes(result))) {
    for (const exception of await exceptionsAt(event)) {
      const { name, owner, expires } = exception;
      if (Date.parse(expires) <= Date.parse(event.time) && isFor(exception, event))
        notes.add(`The exception ${name} of ${owner}, from ${event.policy}, ended at ${expires}.`);
    }
  }
  return [...notes];
}

function isFor(exception: CompiledException, event: ObjectEvent): boolean {
  const { policy, check, namespace = '', name = '', workload = '' } = event;
  const [ownResource = ''] = event.resource.split(/[./]/);
  const [workloadKind = '', workloadName = ''] = workload.split('/');

  const objects = [
    { resource: ownResource, name: withSampleSuffix(name) },
    ...pluralsOf(workloadKind).map((resource) => ({ resource, name: workloadName })),
  ];
  const policies = [...exception.policies, ...(exception.mutations ?? [])];
  return objects.some((object) => exemptsByName({ ...exception, policies }, { policy, check, namespace, ...object }));
}
