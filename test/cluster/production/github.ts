/** A repository on GitHub: a bare repository whose default branch takes only merges, with environments, secrets, variables and rulesets. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gitHubApi, repositorySettings } from './github-api.ts';
import { mustBash } from './shell.ts';
import { byCommand } from './stand-ins.ts';

export const REPOSITORY = 'org/gitops';

/** GIT_ACTOR says who pushes. The file `restricted` has each branch with a ruleset, and who may write it. */
const HOOK = `#!/bin/sh
while read -r _ _ ref; do
  [ -n "$GIT_ACTOR" ] || { echo 'no write access'; exit 1; }
  [ "$ref" != "$(git symbolic-ref HEAD)" ] || { echo "$ref is protected"; exit 1; }
  ! grep -q "^$ref " restricted || grep -qxF "$ref $GIT_ACTOR" restricted || { echo "a ruleset restricts $ref"; exit 1; }
done
`;

const named = (names) => names.map((name) => ({ name }));

export async function createGitHub(folder, defaultBranch = 'main') {
  const bare = join(folder, 'origin.git');
  const git = async (line) =>
    (await mustBash(`git --git-dir=${bare} ${line}`, folder, { PATH: process.env.PATH })).trim();
  await git(`init -q --bare -b ${defaultBranch}`);
  await git('config uploadpack.allowAnySHA1InWant true');
  await git('config receive.autogc false');
  await writeFile(join(bare, 'hooks/pre-receive'), HOOK, { mode: 0o755 });
  await writeFile(join(bare, 'restricted'), '');

  const settings = repositorySettings(defaultBranch);
  /** By environment; '' is the repository. */
  const [secrets, variables] = [{ '': {} }, { '': {} }];
  const [dispatched, pullRequests] = [[], {}];
  const scope = (all, { flag }) => all[flag('--env') ?? ''] ?? {};
  const tip = (branch) =>
    readFile(join(bare, 'refs/heads', branch), 'utf8').then(
      (id) => id.trim(),
      () => undefined,
    );

  async function api(call) {
    requireRight(call, 'contents', 'read', 'write');
    const answer = await gitHubApi(settings, secrets, tip)(call);
    const lineOf = (ruleset) => `${ruleset.conditions.ref_name.include} ${ruleset.bypass_actors[0].actor_type}\n`;
    if (call.flag('--method')) await writeFile(join(bare, 'restricted'), settings.rulesets.map(lineOf).join(''));
    return answer;
  }

  /** A job needs its token and the permission. A person may do everything. */
  function requireRight({ env }, name, ...levels) {
    if (env.GITHUB_PERMISSIONS && !(env.GH_TOKEN && levels.includes(JSON.parse(env.GITHUB_PERMISSIONS)[name])))
      throw new Error(`HTTP 403: the job lacks ${name}: ${levels[0]}`);
  }

  const gh = byCommand({
    api,
    'repo deploy-key add': ({ flag }) =>
      void settings.deployKeys.push({ id: 100 + settings.deployKeys.length, title: flag('--title'), read_only: false }),
    'repo deploy-key delete': ({ args }) => {
      settings.deployKeys = settings.deployKeys.filter(({ id }) => String(id) !== args[3]);
    },
    'secret list': (call) => named(Object.keys(scope(secrets, call))),
    'secret set': ({ args, input, flag }) => {
      secrets[flag('--env') ?? ''][args[2]] = input.trimEnd();
    },
    'secret delete': ({ args, flag }) => void delete secrets[flag('--env') ?? ''][args[2]],
    'variable list': (call) => Object.entries(scope(variables, call)).map(([name, value]) => ({ name, value })),
    'variable set': (call) => {
      variables[call.flag('--env') ?? ''] = Object.assign(scope(variables, call), {
        [call.args[2]]: call.flag('--body'),
      });
    },
    'variable delete': (call) => void delete scope(variables, call)[call.args[2]],
    'workflow disable policies.yml': () => '',
    'run list': (call) => requireRight(call, 'actions', 'read', 'write') ?? [],
    'pr view': (call) => requireRight(call, 'pull-requests', 'read') ?? pullRequests[call.args[2]],
    'workflow run policies.yml': (call) => {
      requireRight(call, 'actions', 'write');
      const fields = call.args.filter((_, index) => call.args[index - 1] === '-f');
      dispatched.push(Object.fromEntries(fields.map((field) => field.split(/=(.*)/s, 2))));
    },
  });

  return {
    url: `file://${bare}`,
    /** What people and Flux know it by. Git's `insteadOf` leads from here to `url`. */
    address: `ssh://git@github.test/${REPOSITORY}`,
    git,
    /** The commit of a branch, if there is one. */
    tip,
    gh,
    settings,
    variables: variables[''],
    variablesFor: (environment) => ({ ...variables[''], ...variables[environment] }),
    secrets,
    /** The inputs of each `gh workflow run` that has not run yet. */
    dispatched,
    /** What `gh pr view` prints, by number. */
    pullRequests,
    secretsFor(environment, ref) {
      if (environment && !settings.environments[environment]?.includes(ref.replace('refs/heads/', '')))
        throw new Error(`${ref} may not use the environment ${environment}`);
      return { ...secrets[''], ...secrets[environment] };
    },
    /** The button of a pull request. */
    merge: (branch) => git(`update-ref HEAD refs/heads/${branch}`),
  };
}
