/**
 * Notes the policies that a custom workload escapes because it is no Deployment. Those that have a rule for Pods, or for
 * the workload's own kind, judge it anyway.
 */
import { boundRules, couldMatch, dependentsOf, resourceOfObject } from '#authoring/simulate';
import { apiGroupOf } from '#engine/kubernetes';
import { type JsonObject, objectAt, objectsAt, stringAt, valueAt } from '#engine/values';
import { type JudgeContext, quiet } from './context.ts';
import { evaluateRequest } from './evaluate-request.ts';

/** The custom kinds that a team uses in place of a Deployment, as `<group>/<kind>`. */
const LIKE_DEPLOYMENTS: readonly string[] = [
  'argoproj.io/Rollout',
  'apps.kruise.io/CloneSet',
  'apps.openshift.io/DeploymentConfig',
];

/** Judges a workload as if it were a Deployment, and returns a note for each objection of a policy that it escapes. */
export async function escapedRuleNotes(workload: JsonObject, context: JudgeContext): Promise<readonly string[]> {
  const kind = stringAt(workload, 'kind');
  const isLikeDeployment = LIKE_DEPLOYMENTS.includes(`${apiGroupOf(stringAt(workload, 'apiVersion'))}/${kind}`);
  if (!isLikeDeployment || objectsAt(workload, 'spec', 'template', 'spec', 'containers').length === 0) return [];

  const escaped = policiesOnlyForDeployments(workload, context);
  if (escaped.length === 0) return [];

  const origin = { isStored: false, isWriterUnknown: false };
  const { findings } = await evaluateRequest({ object: asDeployment(workload) }, origin, quiet(context));
  return findings
    .filter(({ policy, action, ignored }) => escaped.includes(policy) && !ignored && OBJECTIONS.includes(action))
    .map(({ policy, message }) => `${policy} does not judge a ${kind}. Of such a Deployment it would say: ${message}`);
}

const OBJECTIONS: readonly string[] = ['Deny', 'Warn', 'Audit'];

/** Names the policies that match Deployments, and neither the workload nor anything that it creates. */
function policiesOnlyForDeployments(workload: JsonObject, { compiled, kinds }: JudgeContext): readonly string[] {
  const own = [workload, ...dependentsOf(workload).map(({ object }) => object)];
  const seen = [...own.map((object) => resourceOfObject(object, kinds).resource), { group: '', resource: 'pods' }];

  return compiled.validating.flatMap((policy) => {
    const rules = boundRules({ validating: [policy] });
    const judgesWorkload = seen.some(({ group, resource }) => couldMatch(rules, group, resource));
    return couldMatch(rules, 'apps', 'deployments') && !judgesWorkload ? [policy.name] : [];
  });
}

function asDeployment(workload: JsonObject): JsonObject {
  const template = objectAt(workload, 'spec', 'template') ?? {};
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: objectAt(workload, 'metadata') ?? {},
    spec: {
      replicas: valueAt(workload, 'spec', 'replicas') ?? null,
      selector: { matchLabels: objectAt(template, 'metadata', 'labels') ?? {} },
      template,
    },
  };
}
