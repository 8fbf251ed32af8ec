/** The form with which people start GitHub's workflow. deploy/ci/actions.sh has what each action does. */
import { expression } from './github-steps.ts';
import { POLICY_ACTIONS, ROLL_UP_ACTION } from './scripts.ts';

const ACTIONS = [
  'sync',
  'canary',
  'shadow',
  'promote',
  'rollback',
  ...POLICY_ACTIONS,
  'suspend',
  'rotate',
  'resign',
  'disconnect',
  'finish',
];

/** Flags that messages name as a remedy, each with the description of its checkbox. */
const REMEDIES = {
  // A merge alone refuses this, because it is usually a typo.
  'allow-any-loss': 'Let a cluster lose a Deny binding or its folder',
  // A sync always has this, because a pull request has shown the deletion.
  'allow-deletion': 'promote: remove the policies that the promoted bundle lacks',
  'allow-failing': 'Publish a policy that would refuse every request',
  republish: 'Publish policies that a rollback took back',
  'no-publish': 'Only update the clusters, and keep a canary, shadow or rollback',
  'allow-stale': 'Go on although the branch lacks the commit that was last published',
  'take-over': 'Replace the webhooks of another project',
  'forget-previous': 'Drop what the webhooks keep for a rollback',
  force: 'Disconnect a cluster although its last report shows the webhooks',
  deployed: 'The new function is deployed, although the job cannot reach it',
} as const;

const ACTION = { type: 'choice', options: ACTIONS, default: 'sync' };

export const INPUTS: object = {
  action: ACTION,
  target: {
    description:
      'canary, rotate: labels, like env=dev. suspend, *-policy: clusters, or *. disconnect: a cluster. promote, rollback: a channel',
    type: 'string',
  },
  policy: { description: 'suspend-policy, resume-policy: the name of the policy', type: 'string' },
  for: { description: 'suspend-policy: how long, like 30m; by default 2h', type: 'string' },
  'pull-request': {
    description: 'canary, shadow: the number of an approved pull request, to try its policies',
    type: 'string',
  },
  to: { description: 'rollback: the revision; by default the one before', type: 'string' },
  ...Object.fromEntries(
    Object.entries(REMEDIES).map(([flag, description]) => [flag, { description, type: 'boolean' }]),
  ),
};

export const INPUTS_WITH_ROLL_UP: object = { ...INPUTS, action: { ...ACTION, options: [...ACTIONS, ROLL_UP_ACTION] } };

/** Inputs reach the scripts only as variables, whose names begin with `prefix`. */
export function inputVariables(prefix: string): object {
  const variableOf = (input: string): string => prefix + input.toUpperCase().replaceAll('-', '_');
  return Object.fromEntries(Object.keys(INPUTS).map((input) => [variableOf(input), expression(`inputs.${input}`)]));
}
