/** All commands. Each is loaded only when it runs, because loading all of them takes longer than most commands do. */
import type { Command, Commands, ListedVerb } from './verb.ts';

/** What `postern --help` lists, by task. It must fit into 40 lines. */
export const TASKS: Readonly<Record<string, Commands>> = {
  'from a policy to a webhook URL, step by step': {
    init: {
      summary: 'make a project: policies, keys, the Worker or Lambda function, a CI workflow',
      load: async () => (await import('./fleet/init.ts')).init,
    },
    compile: {
      summary: 'check policies and make a bundle',
      load: async () => (await import('./compile.ts')).compileVerb,
    },
    publish: {
      summary: 'sign a bundle, and upload it to the bucket from which the function loads it',
      load: async () => (await import('./fleet/publish.ts')).publishVerb,
    },
    connect: {
      summary: 'after `wrangler deploy` or `serverless deploy`: write the webhooks of a cluster',
      load: async () => (await import('./connect/connect.ts')).connect,
    },
  },
  'write and try policies': {
    catalog: {
      summary: 'list the policies that ship with postern',
      load: async () => (await import('./catalog/catalog.ts')).catalog,
    },
    add: {
      summary: 'copy policies that ship with postern into your repository',
      load: async () => (await import('./catalog/add.ts')).addVerb,
    },
    import: {
      summary: 'take over the policies of Kyverno, Gatekeeper or the API server',
      load: async () => (await import('./migrate/import.ts')).importPolicies,
    },
    test: {
      summary: 'run the tests of policies',
      load: async () => (await import('./test.ts')).test,
    },
    lint: {
      summary: 'find mistakes in policies and webhook configurations',
      load: async () => (await import('./lint.ts')).lint,
    },
    check: {
      summary: 'say which of your objects the policies would deny or warn about',
      load: async () => (await import('./check/check.ts')).checkVerb,
    },
    serve: {
      summary: 'answer AdmissionReviews over HTTPS',
      load: async () => (await import('./serve/serve.ts')).serve,
    },
  },
  'keep many clusters in step (the recommended way for production)': {
    join: {
      summary: 'add a cluster to the fleet',
      load: async () => (await import('./connect/join.ts')).joinFleet,
    },
    sync: {
      summary: 'make the fleet match the repository: publish, apply, probe',
      load: async () => (await import('./fleet/sync.ts')).sync,
    },
    promote: {
      summary: 'give a channel the bundle of another one, or its own candidate',
      load: async () => (await import('./fleet/promote.ts')).promote,
    },
    keys: {
      summary: 'list the trusted signing keys, or change them: add, resign, remove',
      load: async () => (await import('./keys/keys.ts')).keys,
    },
  },
  'see what holds': {
    status: {
      summary: 'show what each cluster enforces',
      load: async () => (await import('./fleet/status.ts')).status,
    },
    doctor: {
      summary: 'prove that clusters enforce their policies, or say why not',
      load: async () => (await import('./connect/doctor.ts')).doctor,
    },
    why: {
      summary: 'say why a workload was denied, warned about or changed',
      load: async () => (await import('./why/why.ts')).why,
    },
    report: {
      summary: 'sum up what the policies objected to in your clusters',
      load: async () => (await import('./report/report.ts')).report,
    },
    history: {
      summary: 'list the revisions of a channel',
      load: async () => (await import('./fleet/history.ts')).history,
    },
    console: {
      summary: 'look after your fleet in the browser',
      load: async () => (await import('./pages/console.ts')).openConsole,
    },
  },
  undo: {
    rollback: {
      summary: 'move a channel back to an earlier revision',
      load: async () => (await import('./fleet/rollback.ts')).rollback,
    },
    suspend: {
      summary: 'in an emergency: stop one policy, or all, from blocking requests',
      load: async () => (await import('./fleet/suspend.ts')).suspend,
    },
    disconnect: {
      summary: 'end the use of the function by a cluster',
      load: async () => (await import('./connect/disconnect.ts')).disconnect,
    },
  },
};

/** The commands that only `postern help --all` and the reference list. Daily work needs none of them. */
export const HIDDEN: Readonly<Record<string, Commands>> = {
  'for editors, shells and Pods': {
    lsp: {
      summary: 'help in editors: errors while you type, types, completion',
      load: async () => (await import('./editor/lsp.ts')).lsp,
    },
    completion: {
      summary: 'print the completion script for bash, zsh or fish',
      load: async () => (await import('./completion.ts')).completion(() => loadVerbs(TASKS)),
    },
    facts: {
      summary: 'send what policies must know about a cluster: push once, or watch',
      load: async () => (await import('./connect/facts.ts')).facts,
    },
  },
  'rarely needed': {
    playground: {
      summary: 'try policies in the browser',
      load: async () => (await import('./pages/playground.ts')).playground,
    },
    diff: {
      summary: 'say which objects change when policies change',
      load: async () => (await import('./check/diff.ts')).diffVerb,
    },
    'upgrade-check': {
      summary: 'say which policies decide otherwise in a newer Kubernetes',
      load: async () => (await import('./check/upgrade-check.ts')).upgradeCheck,
    },
    export: {
      summary: 'write the policies for clusters that evaluate them themselves',
      load: async () => (await import('./migrate/export.ts')).exportPolicies,
    },
    webhooks: {
      summary: 'explain which webhooks the API server calls for a request',
      load: async () => (await import('./connect/explain.ts')).webhooks,
    },
    reserve: {
      summary: 'give a function the present policies, for a start while the store fails',
      load: async () => (await import('./fleet/reserve.ts')).reserve,
    },
  },
  'single steps of `sync`, `status` and `doctor`, for scripts': {
    rotate: {
      summary: 'give a cluster a new token',
      load: async () => (await import('./connect/rotate.ts')).rotate,
    },
    clusters: {
      summary: 'list the connected clusters and how they are connected',
      load: async () => (await import('./connect/clusters.ts')).clusters,
    },
    verify: {
      summary: 'check everything in the store: signatures, bundles, clusters, facts, audits',
      load: async () => (await import('./fleet/verify.ts')).verify,
    },
    pull: {
      summary: 'save the bundle of a channel in a file',
      load: async () => (await import('./fleet/pull.ts')).pull,
    },
    inspect: {
      summary: 'show the policies of a bundle and the facts that they need',
      load: async () => (await import('./inspect.ts')).inspect,
    },
    eval: {
      summary: 'decide an AdmissionReview',
      load: async () => (await import('./eval.ts')).evalVerb,
    },
  },
};

export const ALL: Readonly<Record<string, Commands>> = { ...TASKS, ...HIDDEN };

export const COMMANDS: ReadonlyMap<string, Command> = new Map(Object.values(ALL).flatMap(Object.entries));

export async function loadVerb({ summary, load }: Command): Promise<ListedVerb> {
  return { ...(await load()), summary };
}

/** The commands of these groups, in their order. */
export function loadVerbs(groups: Readonly<Record<string, Commands>> = ALL): Promise<readonly ListedVerb[]> {
  return Promise.all(Object.values(groups).flatMap((commands) => Object.values(commands).map(loadVerb)));
}
