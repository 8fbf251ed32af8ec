/**
 * Decides for the webhooks of a trial: `serve -f --webhooks` and `npm run dev`. They all fail open, so that a stopped
 * server locks no cluster. What a webhook that fails closed would refuse as undecided is therefore denied here.
 */
import type { Skipped } from '#engine/policy';
import { isDenial } from '#runtime/admission';
import { isUndecided } from './decision-result.ts';
import { decideBySnapshot } from './snapshot-decision.ts';

/** Like `decideBySnapshot`. The snapshot has the objects among the served files. */
export const decideInTrial: typeof decideBySnapshot = async (question, stored, webhook) => {
  const decision = await decideBySnapshot(question, stored, webhook);
  const { result } = decision;
  if (!isUndecided(result) || isDenial(result) || !result.skipped) return decision;

  const { namespace = '' } = question.request;
  const lacksNamespace = namespace !== '' && stored.snapshot?.namespaces?.has(namespace) !== true;
  const fix = lacksNamespace
    ? `save the output of \`kubectl get namespace ${namespace} -o yaml\` as a file beside the policies`
    : 'the only facts are the objects in the files beside the policies';
  const skipped = result.skipped.map((one): Skipped => ({ ...one, cause: new Error(`${one.cause.message}; ${fix}`) }));

  const strict = skipped.find(webhook.isStrict);
  if (!strict) return { ...decision, result: { ...result, skipped } };

  const message = `policy '${strict.policy}' cannot be decided: ${strict.cause.message}`;
  return { ...decision, result: { ...result, message, cause: 'caused-by-user' } };
};
