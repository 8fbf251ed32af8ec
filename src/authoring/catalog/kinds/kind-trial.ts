/** Tries an added kind on the objects of the policy's tests, because a team's edit can depend on an object's kind. */
import { simulate, submit } from '#authoring/simulate';
import { readTestObjects, SAMPLE_NAMESPACE, wrapTemplate } from '#authoring/simulate/samples';
import { NAMESPACE_NAME, WORKLOAD_KINDS } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { type JsonObject, objectAt, objectsAt } from '#engine/values';
import { unrestricted } from '../edit-check/find-mismatch.ts';
import { trialJudge } from '../edit-check/trial-judge.ts';
import { workloadTemplate } from '../edit-check/trial-workloads.ts';
import { splitKind } from './custom-kind.ts';

export interface KindTrial {
  /** Has the edited policy as its only one. */
  readonly compiled: CompiledPolicies;
  /** The text of the shipped `tests.yaml`. */
  readonly tests: string;
  /** Those of the shipped `params.yaml`. */
  readonly defaultParams: readonly JsonObject[];
  /** Milliseconds since the epoch. */
  readonly now: number;
}

/**
 * Finds a test whose Pod template fails other checks in an object of the kind than in a Deployment, and returns its
 * name. Both objects get the Deployment's defaults, so that only the kind differs.
 */
export async function findDifferingTest(kind: string, trial: KindTrial): Promise<string | undefined> {
  const simulation = simulate(trial.compiled, []);
  const judge = trialJudge(unrestricted(trial.compiled), trial.defaultParams, trial.now);
  const situation = { cluster: {}, namespace: { [NAMESPACE_NAME]: SAMPLE_NAMESPACE }, identity: {} };
  const { resource, group } = splitKind(kind);
  const [deploymentKind] = WORKLOAD_KINDS;

  for (const { test, facts } of readTestObjects({ path: 'tests.yaml', text: trial.tests }, simulation)) {
    const template = test['raw'] ? undefined : workloadTemplate(objectAt(test, 'object') ?? {});
    if (!template || !deploymentKind || objectsAt(template, 'spec', 'containers').length === 0) continue;

    const object = wrapTemplate(deploymentKind, template, { name: 'web', namespace: SAMPLE_NAMESPACE });
    const deployment = submit({ object }, simulation.kinds);
    const custom = { ...deployment.request.object, apiVersion: `${group}/v1`, kind: 'CustomWorkload' };

    const expected = await judge(deployment, situation, facts);
    const found = await judge(submit({ object: custom, resource }, simulation.kinds), situation, facts);
    if (String([...found.failed].sort()) !== String([...expected.failed].sort())) return String(test['name']);
  }
  return undefined;
}
