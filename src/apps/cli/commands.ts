/** All commands. Each is loaded only when it runs, because loading all of them takes longer than most commands do. */
import type { Verb } from './verb.ts';

type Commands = Readonly<Record<string, () => Promise<Verb>>>;

/** What `postern --help` lists, by task. There is one command for each job. */
export const TASKS: Readonly<Record<string, Commands>> = {
  'write policies': {
    init: async () => (await import('./fleet/init.ts')).init,
    catalog: async () => (await import('./catalog/catalog.ts')).catalog,
    add: async () => (await import('./catalog/add.ts')).add,
    import: async () => (await import('./migrate/import.ts')).importPolicies,
  },
  'try them': {
    test: async () => (await import('./test.ts')).test,
    lint: async () => (await import('./lint.ts')).lint,
    check: async () => (await import('./check/check.ts')).check,
  },
  'enforce them': {
    serve: async () => (await import('./serve/serve.ts')).serve,
    join: async () => (await import('./connect/join.ts')).joinFleet,
    sync: async () => (await import('./fleet/sync.ts')).sync,
    promote: async () => (await import('./fleet/promote.ts')).promote,
  },
  'see what holds': {
    status: async () => (await import('./fleet/status.ts')).status,
    doctor: async () => (await import('./connect/doctor.ts')).doctor,
    why: async () => (await import('./why/why.ts')).why,
    report: async () => (await import('./report/report.ts')).report,
    history: async () => (await import('./fleet/history.ts')).history,
    console: async () => (await import('./pages/console.ts')).openConsole,
  },
  undo: {
    rollback: async () => (await import('./fleet/rollback.ts')).rollback,
    suspend: async () => (await import('./fleet/suspend.ts')).suspend,
    disconnect: async () => (await import('./connect/disconnect.ts')).disconnect,
  },
};

/** Only `postern help --all` and the reference list these. Daily work needs none of them, and no hint names one. */
export const HIDDEN: Readonly<Record<string, Commands>> = {
  'for editors, shells and Pods': {
    lsp: async () => (await import('./editor/lsp.ts')).lsp,
    completion: async () => (await import('./completion.ts')).completion(() => loadVerbs(TASKS)),
    facts: async () => (await import('./connect/facts.ts')).facts,
  },
  'rarely needed': {
    playground: async () => (await import('./pages/playground.ts')).playground,
    diff: async () => (await import('./check/diff.ts')).diff,
    'upgrade-check': async () => (await import('./check/upgrade-check.ts')).upgradeCheck,
    export: async () => (await import('./migrate/export.ts')).exportPolicies,
    webhooks: async () => (await import('./connect/explain.ts')).webhooks,
    reserve: async () => (await import('./fleet/reserve.ts')).reserve,
  },
  'single steps of `sync`, `status` and `doctor`, for scripts': {
    compile: async () => (await import('./compile.ts')).compile,
    publish: async () => (await import('./fleet/publish.ts')).publish,
    connect: async () => (await import('./connect/connect.ts')).connect,
    rotate: async () => (await import('./connect/rotate.ts')).rotate,
    clusters: async () => (await import('./connect/clusters.ts')).clusters,
    verify: async () => (await import('./fleet/verify.ts')).verify,
    pull: async () => (await import('./fleet/pull.ts')).pull,
    inspect: async () => (await import('./inspect.ts')).inspect,
    eval: async () => (await import('./eval.ts')).evaluate,
  },
};

export const ALL: Readonly<Record<string, Commands>> = { ...TASKS, ...HIDDEN };

export const COMMANDS: ReadonlyMap<string, () => Promise<Verb>> = new Map(Object.values(ALL).flatMap(Object.entries));

/** The commands of these groups, in their order. */
export function loadVerbs(groups: Readonly<Record<string, Commands>> = ALL): Promise<readonly Verb[]> {
  return Promise.all(Object.values(groups).flatMap((commands) => Object.values(commands).map((load) => load())));
}
