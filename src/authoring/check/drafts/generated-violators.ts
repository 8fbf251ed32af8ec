/**
 * Gives drafted exceptions a name pattern where the violator's name is generated.
 *
 * A CI system makes an object with a new name for each run, and that object owns the Pods. An exception for the next
 * run needs a pattern, and only the object and its owners tell which part of the name changes.
 */
import { InputError } from '#engine/diagnostics';
import { isPattern } from '#engine/policy';
import { groupsOf, objectsAt, stringAt } from '#engine/values';
import type { Violator } from '../results.ts';
import { controllerOf, type StoredWorkload, workloadText } from '../stored/workloads.ts';
import type { Targets } from '../targets.ts';
import { canExist } from './names.ts';
import { generateNameOf } from './violators.ts';

/** k8s: the API server appends five of these characters to a `generateName` (apimachinery/pkg/util/rand). */
const GENERATED = /[-.][bcdfghjklmnpqrstvwxz2456789]{5}(?:$|-)/;
/** A scheduler appends the time to its own name: Argo's CronWorkflow in seconds, Velero's Schedule as a date. */
const TIME_SUFFIX = /-\d{8,}$/;
/** A hash or a time. Tekton's `affinity-assistant-3f9a1c07be` is a StatefulSet for one run. */
const HASH_SUFFIX = /-[\da-f]{8,}$/;
/**
 * Names with a part that changes, for which no pattern is known: a hash in the middle, as in Spark's executor
 * `etl-3fa1c28d9e0b4a17-exec-1` and the ReplicaSet `api-6d4f8b9c7-2-0-canary` of an Experiment; or the revision of a
 * Knative Service or a DeploymentConfig. It is tested against `<kind> <name>`.
 */
const CHANGING_PART = /-[\da-f]{8,}-|^Deployment .*-\d{5}-deployment$|^ReplicationController .*-\d+$/;
/** Custom kinds that stand for one run, such as TaskRun, Workflow, PyTorchJob and EphemeralRunner. */
const RUN_KIND = /(?:Run|Runner|Workflow|\wJob|Build|Backup|SparkApplication)$/;
/** Kinds that `RUN_KIND` matches, but that start runs and keep their name, such as CronJob and ScaledJob. */
const LASTING_KIND = /^(?:Cron|Scaled|Scheduled)/;
/** How many owners to follow upwards. Tekton's TaskRun needs one. The limit ends a cycle of owners. */
const MAX_OWNERS = 3;

/**
 * Replaces each generated name among the violators with a pattern that the next run matches too, such as `build-*` for
 * `build-x7k2p`. If a name looks generated but no pattern is found, it stays, and `note` gets a line.
 */
export async function forNextRuns(
  violators: readonly Violator[],
  targets: Pick<Targets, 'storedObject'>,
  note: (line: string) => void,
): Promise<readonly Violator[]> {
  const named: Violator[] = [];
  for (const ofWorkload of groupsOf(violators, workloadText)) {
    const [workload] = ofWorkload;
    const { kind, name } = workload;
    const isRun = (RUN_KIND.test(kind) && !LASTING_KIND.test(kind)) || HASH_SUFFIX.test(name);
    const mayChange = !isPattern(name) && (isRun || GENERATED.test(name));

    const lasting = mayChange ? await lastingName(workload, targets, MAX_OWNERS) : name;
    const looksGenerated = isRun || CHANGING_PART.test(`${kind} ${name}`);
    if (lasting === undefined || (looksGenerated && !isPattern(lasting)))
      note(`if this name is generated, write a pattern, or the next run is refused: ${workloadText(workload)}`);
    named.push(...ofWorkload.map((violator) => ({ ...violator, name: lasting ?? name })));
  }
  return named;
}

/**
 * Returns a name or pattern that also matches the workload in later runs, or `undefined` if none is known. For the
 * TaskRun `build-x7k2p-image` of the PipelineRun `build-x7k2p`, that is `build-*-image`. It follows at most
 * `ownersLeft` owners.
 */
async function lastingName(
  workload: Omit<StoredWorkload, 'apiVersion'>,
  targets: Pick<Targets, 'storedObject'>,
  ownersLeft: number,
): Promise<string | undefined> {
  const object = await targets.storedObject(workload).catch((error: unknown) => {
    if (!(error instanceof InputError)) throw error;
    return undefined;
  });
  if (!object) return undefined;

  const prefix = generateNameOf(object);
  const name = prefix ? `${prefix}*` : workload.name;
  const reference = controllerOf(object) ?? objectsAt(object, 'metadata', 'ownerReferences')[0];
  if (!reference || ownersLeft === 0) return name;

  // The owner helps only if its name is part of this one.
  const owner = { ...workload, kind: stringAt(reference, 'kind'), name: stringAt(reference, 'name') };
  if (!canExist(owner) || !name.includes(owner.name)) return prefix ? name : undefined;

  // Put the owner's pattern in place of its name, unless that looks generated and has no known pattern.
  const ownerName = await lastingName(owner, targets, ownersLeft - 1);
  if (ownerName === undefined && GENERATED.test(owner.name)) return undefined;
  return name.replace(owner.name, ownerName ?? owner.name).replace(TIME_SUFFIX, '-*');
}
