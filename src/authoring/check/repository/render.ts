/** Renders *packages*, that is kustomizations and Helm charts, with the user's own kubectl and helm. */
import { execFile } from 'node:child_process';
import { resolve as absolute } from 'node:path';
import { MAX_INPUT_BYTES, type Package, renderArguments, renderCommand, textChunks } from '#authoring/files';
import { type Io, shellCommand } from '#authoring/output';
import { toolEnvironment } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { apiVersionOf, BUILTIN_RESOURCES } from '#engine/kubernetes';

const TIMEOUT_MS = 120_000;

/**
 * The values for `--api-versions`. In a cluster, `.Capabilities.APIVersions` has both `apps/v1` and
 * `apps/v1/Deployment`, but `helm template` by itself has only some of the first form.
 */
const BUILTIN_APIS: ReadonlySet<string> = new Set(
  BUILTIN_RESOURCES.flatMap((resource) => [apiVersionOf(resource), `${apiVersionOf(resource)}/${resource.kind}`]),
);

/**
 * Chooses what to render. `roots` are all charts, and the kustomizations that no other package includes, except
 * libraries. `included` has the paths that their output covers, at any depth.
 */
export function renderPlan(packages: readonly Package[]): {
  readonly roots: readonly Package[];
  readonly included: ReadonlySet<string>;
} {
  const used = new Set(packages.flatMap(({ resources }) => resources));
  const roots = packages.filter(({ kind, folder, isLibrary }) => !isLibrary && (kind === 'chart' || !used.has(folder)));

  const byFolder = new Map(packages.filter(({ kind }) => kind !== 'chart').map((source) => [source.folder, source]));
  const included = new Set(roots.flatMap(({ resources }) => resources));
  // The loop also visits what it adds.
  for (const path of included) {
    const inner = byFolder.get(path);
    if (inner) for (const more of [inner.file, ...inner.resources]) included.add(more);
  }
  return { roots, included };
}

export interface ChartOptions {
  readonly namespace?: string | undefined;
  /** The name of the release. By default Helm's own, `release-name`. */
  readonly release?: string | undefined;
  /** Files with values, of which the last wins. */
  readonly values?: readonly string[] | undefined;
  /** The cluster's minor version, like `1.34`. By default Helm assumes the newest that it knows. */
  readonly kubernetes?: string | undefined;
}

type RenderOptions = ChartOptions & { readonly isUpgrade?: boolean };

/**
 * Runs `helm template` or kustomize on a package, and returns its output in chunks. The options apply only to a chart.
 * Rejects with `InputError` if the program is missing, fails, or takes longer than `TIMEOUT_MS`.
 */
export function renderPackage(source: Package, chartOptions: RenderOptions, io: Io): Promise<Iterable<string>> {
  const [program, ...args] = renderArguments(source);
  const flags = source.kind === 'chart' ? helmFlags(chartOptions) : [];

  const options = {
    env: toolEnvironment(io.env),
    encoding: 'buffer',
    maxBuffer: MAX_INPUT_BYTES,
    timeout: TIMEOUT_MS,
  } as const;
  return new Promise((resolve, reject) => {
    execFile(program, [...args, ...flags], options, (error, stdout, stderr) => {
      if (!error) return resolve(textChunks(stdout, source.file));

      const errorText = error.killed
        ? `no result in ${TIMEOUT_MS / 1000} s`
        : stderr.toString().trim() || error.message;
      const cause = error.code === 'ENOENT' ? `${program} is not installed` : errorText;
      // ../reports/input-advice.ts recognises a failed chart by the command at the start of this message.
      reject(new InputError(`\`${renderCommand(source)}\` failed: ${cause}${helmAdvice(source, errorText)}`));
    }).stdin?.end();
  });
}

function helmFlags({ namespace, release, values = [], kubernetes, isUpgrade }: RenderOptions): readonly string[] {
  const flags = [`--namespace=${namespace || 'default'}`];
  if (release) flags.push(`--name-template=${release}`);
  flags.push(...values.map(valuesFlag));
  if (kubernetes) flags.push(`--kube-version=${kubernetes}.0`);
  flags.push(`--api-versions=${[...BUILTIN_APIS].join(',')}`);
  if (isUpgrade) flags.push('--is-upgrade');
  return flags;
}

/** Tells the user what to run if kustomize asks for `--enable-helm`, a flag that `check` does not have. */
function helmAdvice(source: Package, errorText: string): string {
  if (source.kind !== 'kustomization' || !errorText.includes('--enable-helm')) return '';

  const [program, ...args] = renderArguments(source);
  const command = shellCommand([program, ...args.toSpliced(1, 0, '--enable-helm')]);
  return `. Pipe \`${command}\` into \`postern check -\``;
}

/**
 * Builds the flag `--values`. The path is quoted because Helm reads the flag as a line of CSV, and absolute because
 * Helm would fetch a path that looks like a URL.
 */
function valuesFlag(file: string): string {
  return `--values="${absolute(file).replaceAll('"', '""')}"`;
}
