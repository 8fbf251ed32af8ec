/**
 * Divides the command's sources among the files of `dist/command/`. docs/adr/0008-command-loader.md gives the reasons.
 *
 * A module imports only those above it in the tables, except by `import()`. So the modules have no cycles, and a command
 * loads no more than it needs.
 */

/** The files that a source imports, as paths from the project's root. */
export interface Imports {
  readonly eager: readonly string[];
  readonly lazy: readonly string[];
}

type ImportGraph = ReadonlyMap<string, Imports>;

/** Has the entry point with all that it imports at once: the help, and the list of commands. */
export const START = 'start';
/** Has the packages that no row of `LATE_PACKAGES` names, and those that several of them share. */
const LIBRARIES = 'libraries';

/** A source goes into the first row that matches, or further down if it imports something from there. */
const SOURCES: Readonly<Record<string, RegExp>> = {
  engine: /^(src\/engine\/|package\.json$)/,
  compiler: /^src\/compiler\//,
  runtime: /^src\/runtime\//,
  authoring: /^src\/(authoring\/(?!catalog)|cluster-client\/|fleet\/project\/|apps\/)/,
  fleet: /^src\/(fleet\/(?!scaffold)|snapshots\/|importer\/originals\/)/,
  setup: /^src\/(fleet\/scaffold\/|authoring\/catalog\/|sender\/)/,
  importer: /^src\/importer\//,
};

/** Large packages that few commands need, with their dependencies. The sources that import them go there too. */
const LATE_PACKAGES: Readonly<Record<string, RegExp>> = {
  aws: /^@aws-sdk\//,
  azure: /^@azure\//,
  'google-cloud': /^google-auth-library$/,
  sigstore: /^@sigstore\//,
  certificates: /^@peculiar\//,
  editor: /^vscode-/,
  tracing: /^@opentelemetry\/(?!api$)/,
};

/** All modules, each after those that it may import. Projects commit these files, so a name must not change. */
export const MODULES: readonly string[] = [START, LIBRARIES, ...Object.keys(SOURCES), ...Object.keys(LATE_PACKAGES)];

/** Returns the module of each file in the graph. Throws for a source that no row matches. */
export function assignModules(graph: ImportGraph, entry: string): ReadonlyMap<string, string> {
  const modules = assignPackages(graph);
  for (const file of reachedFrom(graph, [entry], false)) modules.set(file, START);

  const sources = [...graph.keys()].filter((file) => !modules.has(file));
  for (const source of sources) {
    const module = firstMatch(SOURCES, source);
    if (!module) throw new Error(`${source} belongs to no module of the command: add it to SOURCES`);
    modules.set(source, module);
  }

  // Move each source down to the last module that it imports from, until none moves any more.
  const rankOf = (file: string): number => MODULES.indexOf(modules.get(file) ?? START);
  for (let hasMoved = true; hasMoved; ) {
    hasMoved = false;
    for (const source of sources) {
      const rank = Math.max(...(graph.get(source)?.eager ?? []).map(rankOf));
      if (rank <= rankOf(source)) continue;

      modules.set(source, MODULES[rank] ?? START);
      hasMoved = true;
    }
  }
  return modules;
}

/** Gives each file of a package to the late module that alone needs it, and otherwise to `LIBRARIES`. */
function assignPackages(graph: ImportGraph): Map<string, string> {
  const imported = [...graph]
    .filter(([file]) => !packageOf(file))
    .flatMap(([, { eager, lazy }]) => [...eager, ...lazy].filter(packageOf));

  const modules = new Map<string, string>();
  for (const root of new Set(imported)) {
    const module = firstMatch(LATE_PACKAGES, packageOf(root) ?? '') ?? LIBRARIES;

    for (const file of reachedFrom(graph, [root], true)) {
      const isShared = (modules.get(file) ?? module) !== module;
      modules.set(file, isShared ? LIBRARIES : module);
    }
  }
  return modules;
}

function reachedFrom(graph: ImportGraph, roots: readonly string[], followsLazy: boolean): ReadonlySet<string> {
  const reached = new Set(roots);
  for (const file of reached) {
    const { eager = [], lazy = [] } = graph.get(file) ?? {};
    for (const imported of followsLazy ? [...eager, ...lazy] : eager) reached.add(imported);
  }
  return reached;
}

export function packageOf(file: string): string | undefined {
  return /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(file)?.[1];
}

function firstMatch(table: Readonly<Record<string, RegExp>>, text: string): string | undefined {
  return Object.keys(table).find((name) => table[name]?.test(text));
}
