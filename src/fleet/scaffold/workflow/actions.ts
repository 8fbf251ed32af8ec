/** What the job `sync` does: after a merge a sync, and otherwise the action that somebody chose. Inputs reach scripts only as variables. */
import { shellCommand } from '#authoring/output';
import { COMMAND, expression, GH_TOKEN } from './steps.ts';

const NAMES = `"\${words[@]}"`;

/** Flags that messages name as a remedy, each with the description of its checkbox. */
const REMEDIES = {
  // A merge alone refuses this, because it is usually a typo.
  'allow-any-loss': 'Let a cluster lose a Deny binding or its folder',
  republish: 'Publish policies that a rollback took back',
  'no-publish': 'Only update the clusters, and keep a canary, shadow or rollback',
  'allow-stale': 'Go on although the branch lacks the commit that was last published',
  'take-over': 'Replace the webhooks of another project',
  'forget-previous': 'Drop what the webhooks keep for a rollback',
  deployed: 'The new function is deployed, although the job cannot reach it',
} as const;

function variableOf(flag: string): string {
  return flag.toUpperCase().replaceAll('-', '_');
}

/** Shell text that gives each of these flags if its box was checked. */
function ifChecked(...flags: readonly (keyof typeof REMEDIES)[]): string {
  return flags.map((flag) => `\${${variableOf(flag)}:+--${flag}}`).join(' ');
}

/** The script of each action. `finish` has none: the step for second stages follows every action. */
const SCRIPTS: Readonly<Record<string, string>> = {
  sync: `publish ${ifChecked('no-publish')}`,
  canary: `publish --selector="\${TARGET:?give the labels of the clusters as the target, like env=dev}"`,
  shadow: 'publish --shadow',
  // A move of the channel changes no webhook, and an outage is judged by the webhooks.
  promote: `postern promote ${ifChecked('allow-any-loss', 'allow-stale', 'deployed')} -- "\${words[@]:-stable}"; sync --no-publish`,
  rollback: `postern rollback \${TO:+--to="$TO"} ${ifChecked('deployed')} -- ${NAMES}; sync --no-publish`,
  suspend: `if [ "$TARGET" = '*' ]; then postern suspend --all; else postern suspend -- ${NAMES}; fi`,
  rotate: `sync --no-publish --rotate \${TARGET:+--selector="$TARGET"}`,
  disconnect: `postern disconnect --force -- ${NAMES}`,
  finish: ':',
};

export const BY_HAND: object = {
  inputs: {
    action: { type: 'choice', options: Object.keys(SCRIPTS), default: 'sync' },
    target: {
      description:
        'canary, rotate: labels, like env=dev. suspend: clusters, or *. disconnect: a cluster. promote, rollback: a channel',
      type: 'string',
    },
    'pull-request': {
      description: 'canary, shadow: the number of an approved pull request, to try its policies',
      type: 'string',
    },
    to: { description: 'rollback: the revision; by default the one before', type: 'string' },
    ...Object.fromEntries(
      Object.entries(REMEDIES).map(([flag, description]) => [flag, { description, type: 'boolean' }]),
    ),
  },
};

/** Takes only the policies of the pull request, so no script of an unmerged branch runs beside the signing key. */
export const TRY_PULL_REQUEST: object = {
  name: 'Take the policies of the pull request',
  if: 'inputs.pull-request',
  env: { ...GH_TOKEN, ACTION: expression('inputs.action'), NUMBER: expression('inputs.pull-request') },
  run: `[[ $ACTION =~ ^(canary|shadow)$ && $NUMBER =~ ^[0-9]+$ ]] || { echo '::error::Give the number of a pull request, and only for a canary or a shadow.'; exit 2; }
# shellcheck disable=SC2016
commit=$(gh pr view "$NUMBER" --json headRefOid,reviews --jq '.headRefOid as $head | select(any(.reviews[]; .state == "APPROVED" and .commit.oid == $head and (.authorAssociation | IN("OWNER", "MEMBER", "COLLABORATOR")))) | $head')
[ -n "$commit" ] || { echo '::error::Nobody has approved the last commit of this pull request.'; exit 1; }
git fetch --quiet origin "$commit"
git -c core.symlinks=false restore --source "$commit" -- policies
`,
};

/** `out` is the folder of the manifests, if there is one. */
export function actionStep(env: object, out: string | undefined): object {
  const scripts = { ...SCRIPTS };
  // The sync that finishes a second stage would end the suspension.
  if (out !== undefined) scripts['suspend'] = `rm -f ${shellCommand([out])}/*/WAITING; ${SCRIPTS['suspend']}`;
  const cases = Object.entries(scripts).map(([name, script]) => `  ${name}) ${script} ;;\n`);
  return {
    name: 'Run postern',
    env: {
      ...env,
      ACTION: expression("inputs.action || 'sync'"),
      TARGET: expression('inputs.target'),
      TO: expression('inputs.to'),
      ...Object.fromEntries(
        Object.keys(REMEDIES).map((flag) => [variableOf(flag), expression(`inputs.${flag} || ''`)]),
      ),
    },
    run: `postern() { ${COMMAND} "$@" | tee -a "$GITHUB_STEP_SUMMARY"; }
read -ra words <<< "$TARGET"
allow=${ifChecked('allow-any-loss')}
sync() { postern sync -o markdown ${ifChecked('allow-stale', 'forget-previous', 'deployed', 'take-over')} "$@"; }
publish() { sync "\${allow:---allow-deletion}" ${ifChecked('republish')} "$@"; }
case $ACTION in
${cases.join('')}esac
`,
  };
}
