/**
 * Matches the *deliveries* of Flux and Argo CD to the local files, to learn each object's namespace. A delivery says
 * which folder or chart is deployed to which namespace (gitops.ts).
 */
import { existsSync } from 'node:fs';
import { dirname, join, resolve, sep } from 'node:path';
import { isOwnOutput, type Package, readOptionalText, withParents } from '#authoring/files';
import { editAt, stringAt } from '#engine/values';
import { formatObjectName, type ObjectToJudge, type SkippedInput, skipped } from '../results.ts';
import { builtinResourceOf } from './builtin-kinds.ts';
import type { GitOpsDelivery } from './gitops.ts';

/** A delivery with the place of its files on this machine. */
export interface LocatedDelivery extends GitOpsDelivery {
  /** The absolute path of what it delivers. Absent if that is in a registry or another repository, or is not found. */
  readonly folder: string | undefined;
}

/**
 * Finds the local folder of each delivery.
 *
 * URLs cannot settle this alone, because a fork or a copy has another URL than its files say. So a path that exists
 * counts as this repository's, unless another delivery's URL is known to be this repository's and this one has another.
 * The root always exists, so for the root the URL must be known.
 */
export async function locateDeliveries(deliveries: readonly GitOpsDelivery[]): Promise<readonly LocatedDelivery[]> {
  const urls = [...new Set(deliveries.map(({ url }) => repositoryOf(url)))].filter(Boolean);
  const bootstrapped = deliveries.flatMap(({ isBootstrap, url }) => (isBootstrap ? [repositoryOf(url)] : []));

  const located: LocatedDelivery[] = [];
  for (const delivery of deliveries) {
    const { by, path, url, isBootstrap } = delivery;
    const above = withParents(dirname(resolve(by.place?.file ?? '-')));
    const checkout = above.find((folder) => existsSync(join(folder, '.git')));

    // Decide whether the delivery is from this repository, by Flux's bootstrap URL and by Git's remotes.
    const known = [...bootstrapped, ...(await remotesOf(checkout))];
    const urlsOfThisRepository = urls.filter((other) => known.includes(other));
    const isKnownToBeHere = isBootstrap || urlsOfThisRepository.includes(repositoryOf(url));
    const isInDoubt = url === '' || urlsOfThisRepository.length === 0;
    const isRoot = /^[./]*$/.test(path ?? '');
    const isHere = isKnownToBeHere || (isInDoubt && !isRoot);

    // Try the file's parent folders inside the checkout as the root, beginning with the checkout and the working
    // folder.
    const inside = above.filter((folder) => folder.length >= (checkout?.length ?? 0));
    const likely = inside.filter((folder) => folder === checkout || folder === resolve());
    const roots = [...likely.reverse(), ...inside];
    const folders = path !== undefined && isHere ? roots.map((root) => resolve(join(root, path))) : [];
    located.push({ ...delivery, folder: folders.find(existsSync) });
  }
  return located;
}

async function remotesOf(checkout: string | undefined): Promise<readonly string[]> {
  const config = (checkout && readOptionalText(join(checkout, '.git', 'config'))) ?? '';
  return [...config.matchAll(/\burl = (\S+)/g)].map(([, url = '']) => repositoryOf(url));
}

/** Reduces a Git URL to `owner/name` in lower case, which the HTTPS and the SSH form share. */
function repositoryOf(url: string): string {
  return url
    .toLowerCase()
    .replace(/(?:\.git)?\/?$/, '')
    .split(/[/:]/)
    .slice(-2)
    .join('/');
}

/**
 * Maps each file to the deliveries that deploy it. All paths are absolute.
 *
 * A file inside a package, that is a chart or a kustomization, counts as the package's own file. Unless packages are
 * rendered, a package's resources get its deliveries too. Otherwise they come with its output.
 */
export function deliveriesByFile(
  deliveries: readonly LocatedDelivery[],
  files: readonly string[],
  packages: readonly Package[],
  isRendered: boolean,
): ReadonlyMap<string, readonly LocatedDelivery[]> {
  const byFolder = new Map(packages.map((source) => [source.folder, source]));
  const found = new Map<string, readonly LocatedDelivery[]>();

  for (const delivery of deliveries) {
    const { folder, isRecursive } = delivery;
    if (folder === undefined) continue;

    const prefix = join(folder, sep);
    const isInside = (path: string): boolean => `${path}${sep}`.startsWith(prefix);
    const outermostPackageOf = (file: string): string | undefined =>
      withParents(file).findLast((path) => byFolder.has(path) && isInside(path));
    const deliveredFiles = files.filter((file) => (isRecursive ? isInside(file) : dirname(file) === folder));
    const reached = new Set(deliveredFiles.map((file) => outermostPackageOf(file) ?? file));

    // The loop also visits what it adds.
    for (const path of reached) {
      const { file = path, resources = [] } = byFolder.get(path) ?? {};
      found.set(file, [...(found.get(file) ?? []), delivery]);
      if (!isRendered) for (const resource of resources) reached.add(resource);
    }
  }
  return found;
}

/**
 * Returns a copy of the subject for each namespace that it is delivered to. Empty if no delivery names a namespace. The
 * object's own namespace wins, unless the delivery `overrides` it. A built-in cluster-scoped object other than a
 * Namespace is returned once, unchanged.
 */
export function delivered(subject: ObjectToJudge, deliveries: readonly GitOpsDelivery[]): readonly ObjectToJudge[] {
  if (deliveries.every(({ namespace }) => namespace === undefined)) return [];

  const { object } = subject;
  const { kind, namespaced = true } = builtinResourceOf(object) ?? {};
  // kustomize also renames a Namespace.
  const field = kind === 'Namespace' ? 'name' : 'namespace';
  if (!namespaced && field === 'namespace') return [subject];

  const written = stringAt(object, 'metadata', field);
  const namespaces = deliveries.map(
    ({ namespace = '', overrides }) => (overrides && namespace) || written || namespace,
  );
  return [...new Set(namespaces)].filter(Boolean).map((namespace) => ({
    ...subject,
    object: written === '' ? object : editAt(object, ['metadata'], (metadata) => ({ ...metadata, [field]: namespace })),
    target: { namespace, isRequired: false },
  }));
}

/**
 * Returns a skip for each delivery of a chart that was not rendered, or not with the delivery's values. postern's own
 * output is exempt. `rendered` has the absolute paths of the `Chart.yaml` files that were rendered.
 */
export async function unrenderedCharts(
  deliveries: readonly LocatedDelivery[],
  rendered: ReadonlySet<string>,
): Promise<readonly SkippedInput[]> {
  const skips: SkippedInput[] = [];
  for (const { by, folder, path, chart, hasValues, namespace } of deliveries) {
    const file = folder === undefined ? '' : join(folder, 'Chart.yaml');
    if (chart === undefined && !existsSync(file)) continue;
    if ((rendered.has(file) && !hasValues) || (await isOwnOutput(file))) continue;

    const what = `its chart \`${chart ?? path}\` was not rendered${rendered.has(file) ? ' with its values' : ''}`;
    const fix = `pipe \`helm template\` into \`postern check ${namespace ? `-n ${namespace} ` : ''}-\`, or leave it out with --exclude`;
    skips.push(skipped('unchecked', `${what}: ${fix}`, by.place, formatObjectName(by.object)));
  }
  return skips;
}

/**
 * Returns a warning for each delivery that changes its objects in a way that `check` does not apply, or whose path was
 * not found in this repository.
 */
export function unappliedChanges(deliveries: readonly LocatedDelivery[]): readonly SkippedInput[] {
  return deliveries.flatMap(({ by, folder, path, chart, unapplied = [] }) => {
    const isElsewhere = path !== undefined && folder === undefined && chart === undefined;
    const gaps = [
      isElsewhere && `its path \`${path || '.'}\` was not found in this repository`,
      unapplied.length > 0 && `postern does not apply its \`${unapplied.join('`, `')}\``,
    ].filter(Boolean);
    if (gaps.length === 0) return [];

    const command = by.object['kind'] === 'Kustomization' ? 'flux build kustomization' : 'argocd app manifests';
    return skipped(
      'warning',
      `${gaps.join(', and ')}: pipe \`${command}\` into \`postern check -\``,
      by.place,
      formatObjectName(by.object),
    );
  });
}
