/** The parts of GitHub's REST API that the setup scripts and the workflow call through `gh api`. */

const named = (names) => names.map((name) => ({ name }));

/** The settings of a well protected repository. Tests change them. */
export const repositorySettings = (defaultBranch) => ({
  name: 'org/gitops',
  defaultBranch,
  isEmpty: false,
  /** Of the default branch: the types of its rules, and its classic protection. */
  rules: ['pull_request'],
  protection: undefined,
  allowsDeployKeys: true,
  deployKeys: [{ id: 1, title: 'flux-system', read_only: true }],
  rulesets: [],
  /** The branches that may use each environment; `null` for all. */
  environments: {},
});

/** The handler for `gh api`. `tip` gives the commit of a branch. */
export function gitHubApi(settings, secrets, tip) {
  const routes = {
    'GET orgs/.owner.': () => ({ deploy_keys_enabled_for_repositories: settings.allowsDeployKeys }),
    'GET ': () => ({
      full_name: settings.name,
      default_branch: settings.defaultBranch,
      owner: { type: 'Organization' },
    }),
    'GET /git/ref/heads/(.+)': async (branch) => ({ object: { sha: await tip(branch) } }),
    'GET /branches': () => named(settings.isEmpty ? [] : [settings.defaultBranch]),
    'GET /branches/.+/protection': () => settings.protection,
    'GET /branches/.+': () => ({ protection: { enabled: settings.protection !== undefined } }),
    'GET /rules/branches/(.+)': (branch) =>
      (branch === settings.defaultBranch ? settings.rules : []).map((type) => ({ type })),
    'GET /keys': () => settings.deployKeys,
    'GET /rulesets': () => settings.rulesets.map(({ name }, id) => ({ name, id })),
    'GET /rulesets/(\\d+)': (id) => settings.rulesets[id],
    'POST /rulesets': (_, { input }) => void settings.rulesets.push(JSON.parse(input)),
    'PUT /rulesets/(\\d+)': (id, { input }) => void settings.rulesets.splice(id, 1, JSON.parse(input)),
    'DELETE /rulesets/(\\d+)': (id) => void settings.rulesets.splice(id, 1),
    'GET /environments': () => ({
      environments: Object.entries(settings.environments).map(([name, branches]) => ({
        name,
        deployment_branch_policy: branches && { custom_branch_policies: true },
      })),
    }),
    'PUT /environments/(.+)': (name) => {
      [settings.environments[name], secrets[name]] = [[], {}];
    },
    'DELETE /environments/(.+)': (name) => {
      delete settings.environments[name];
      delete secrets[name];
    },
    'GET /environments/(.+)/deployment-branch-policies': (name) => ({
      branch_policies: named(settings.environments[name]),
    }),
    'POST /environments/(.+)/deployment-branch-policies': (name, { flag }) =>
      void settings.environments[name].push(flag('-f').replace('name=', '')),
  };
  return (call) => {
    const path = call.args.find((one) => one.includes('{owner}')).replace(/^repos\/\{owner\}\/\{repo\}|\?.*/g, '');
    const request = `${call.flag('--method') ?? (call.flag('-f') ? 'POST' : 'GET')} ${path}`;
    for (const [route, answer] of Object.entries(routes)) {
      const found = new RegExp(`^${route}$`).exec(request);
      if (found) return answer(found[1], call);
    }
    throw new Error('HTTP 404');
  };
}
