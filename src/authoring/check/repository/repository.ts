/** The objects of a repository: its manifests, and what its kustomizations and charts render. */

import { existsSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import {
  excluding,
  type FoundFile,
  findManifests,
  findPackages,
  MANIFESTS,
  OWN_OUTPUT,
  openText,
  ownOutputAmong,
  type Package,
  renderCommand,
  withParents,
} from '#authoring/files';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { isSkipped, type ObjectToJudge, type Skipped, skipped } from '../results.ts';
import { chartLookups } from './chart-lookups.ts';
import {
  delivered,
  deliveriesByFile,
  type Located,
  locate,
  unappliedChanges,
  unrenderedCharts,
} from './destinations.ts';
import { documentsIn } from './documents.ts';
import { deliveriesIn, GITOPS_GROUPS, isOfGitOpsTool } from './gitops.ts';
import { TEMPLATE_NAMES, unrenderedTemplates } from './other-tools.ts';
import { type ChartOptions, renderPlan } from './render.ts';
import { type RenderedInput, renderedInput } from './rendered-input.ts';
import { type RoleFinder, unusedRoles } from './unused-files.ts';

export interface RepositoryOptions extends ChartOptions {
  readonly paths: readonly string[];
  readonly exclude: readonly string[];
  /** Runs `kubectl kustomize` and `helm template`. */
  readonly render?: boolean;
}

/**
 * Yields the objects of the files, which it reads anew at each call. With `kinds` (`<apiVersion>/<kind>`) it may leave
 * out objects of other kinds.
 */
export type Repository = (kinds?: readonly string[]) => Iterable<ObjectToJudge | Skipped>;

interface FileInput extends RenderedInput {
  readonly deliveries: readonly Located[];
  readonly roleOf?: RoleFinder | undefined;
}

type Input = FileInput | Skipped;

const FILE_NAMES = new RegExp(`${MANIFESTS.source}|${TEMPLATE_NAMES.source}`);

const PART = { chart: 'part of a Helm chart', kustomization: 'a patch or other input of a kustomization' };
const ONLY_AS_PART = 'judged only as a part of the kustomization that includes it; check it alone to judge it as it is';

/**
 * Finds the files of `paths`, and with `render` renders their charts and kustomizations. Throws `InputError` for a path
 * that is missing, or for a file that is named explicitly and is too large.
 */
export async function openRepository(options: RepositoryOptions, io: Io): Promise<Repository> {
  const inputs = await inputsOf(options, io);
  const { namespace } = options;
  const isExcluded = excluding(options.exclude);
  return function* (kinds) {
    // Parse only documents whose text could have a wanted kind. A document can also spell that with an escape or a tag.
    const names = kinds?.map((kind) => basename(kind).replace(/\W/g, '.'));
    const wanted = names && new RegExp([...names, String.raw`\\[xuU\r\n]|!!|!<`].join('|'));
    for (const input of inputs) {
      if ('reason' in input) {
        yield input;
        continue;
      }
      for (const documents of [documentsIn(input, wanted), input.onUpgrade ?? []]) {
        for (const document of documents) {
          const { place } = document;
          // Helm renders all templates of a chart. But an excluded base is still deployed through its overlay.
          const isOfTemplate = place && place.file !== input.file && !place.kustomization;
          if (isOfTemplate && isExcluded(place.file) && !isExcluded(input.file))
            yield skipped('harmless', 'its template is excluded', place);
          else yield* withDestinations(document, input, namespace);
        }
      }
    }
  };
}

/** The document once for each namespace that it is applied to. `namespace` is that of the command line. */
function withDestinations(
  document: ObjectToJudge | Skipped,
  { origin, deliveries, roleOf }: FileInput,
  namespace: string | undefined,
): readonly (ObjectToJudge | Skipped)[] {
  const isOfGitOps = deliveries.length > 0 || (!isSkipped(document) && isOfGitOpsTool(document.object));
  const role = roleOf?.(document);
  const subject = role && !isOfGitOps ? { ...document, role } : document;
  if (isSkipped(subject)) return [subject];

  const placed = delivered(subject, deliveries);
  if (placed.length > 0) return placed;

  // Only `kubectl apply --namespace` refuses an object of another namespace.
  const isRequired = origin !== 'rendered' && !isOfGitOps && !role;
  return [namespace ? { ...subject, target: { namespace, isRequired } } : subject];
}

/** Decides for each file whether it is read, rendered or skipped, and which deliveries of Flux or Argo CD deploy it. */
async function inputsOf(options: RepositoryOptions, io: Io): Promise<readonly Input[]> {
  const skips: Skipped[] = [];
  const ignores = (file: string): boolean => {
    if (basename(file) === 'node_modules') skips.push(skipped('harmless', 'packages of npm', { file, line: 1 }));
    const isGoVendor = basename(file) === 'vendor' && existsSync(resolve(file, 'modules.txt'));
    if (isGoVendor) skips.push(skipped('harmless', 'modules of Go', { file, line: 1 }));
    return isGoVendor || ['.git', '.postern', 'node_modules'].includes(basename(file));
  };

  // Find the files, and sort out templates of other tools and postern's own output.
  const candidates = await findManifests(options.paths, options.exclude, ignores, FILE_NAMES);
  const isTemplate = ({ path, isDiscovered }: FoundFile): boolean => isDiscovered && TEMPLATE_NAMES.test(path);
  const found = candidates.filter((file) => !isTemplate(file));
  const own = await ownOutputAmong(found);
  for (const file of own) skips.push(skipped('harmless', OWN_OUTPUT, { file, line: 1 }));
  const files = found.filter(({ path }) => !own.has(path));

  // Find the charts and kustomizations, and choose those to render.
  const packages = await findPackages(files.map(({ path }) => path));
  const present = files.flatMap(({ path }) => (packages.ownerOf(path) ? [] : (packages.definedBy(path) ?? [])));
  const { roots, included } = renderPlan(options.render ? present : []);
  const named = new Set(options.paths.map((path) => resolve(path)));
  const valuesFiles = new Set(options.values?.map((path) => resolve(path)));
  const byFolder = new Map((options.render ? present : []).map((source) => [source.folder, source]));
  const isInUnusedComponent = ({ folder }: Package): boolean =>
    !named.has(folder) && withParents(folder).some((above) => byFolder.get(above)?.isLibrary);
  const paths = found.map(({ path }) => resolve(path));
  const atHand = new Set([
    ...paths,
    ...present.map(({ folder }) => folder),
    ...[...own].map((file) => resolve(file, '..')),
  ]);

  /**
   * Reads, renders or skips one file. Returns `undefined` if the output of another package covers it. With `deliveries`
   * the file is applied by itself, even if a kustomization includes it too.
   */
  const read = async (
    { path: file, isDiscovered }: FoundFile,
    deliveries: readonly Located[] = [],
  ): Promise<Input | undefined> => {
    io.progress(`reading ${file}`);
    const [owner, defined, place] = [packages.ownerOf(file), packages.definedBy(file), { file, line: 1 }];
    const [delivery] = deliveries;
    try {
      if (owner)
        return present.includes(owner)
          ? skipped('harmless', PART[owner.kind], place)
          : unrendered(owner, file, `${PART[owner.kind]}: run`);
      if (valuesFiles.has(resolve(file))) return skipped('harmless', PART.chart, place);
      if (defined && (roots.includes(defined) || (delivery && !defined.isLibrary))) {
        const namespace = delivery?.namespace ?? options.namespace;
        const release = delivery?.release ?? options.release;
        return { ...(await renderedInput(defined, file, { ...options, namespace, release }, io)), deliveries };
      }
      if (included.has(resolve(file)) && (defined || !delivery))
        return defined && named.has(defined.folder) ? skipped('harmless', ONLY_AS_PART, place) : undefined;
      if (!defined) {
        const origin = isDiscovered ? 'discovered' : 'named';
        return {
          file,
          deliveries,
          origin,
          roleOf: unusedRoles(file, byFolder, named),
          chunks: await openText(file, io),
        };
      }
      if (defined.isPlain && defined.resources.every((resource) => atHand.has(resource)))
        return skipped('harmless', `a ${defined.kind} that adds and changes no object`, place);
      if (isInUnusedComponent(defined)) return skipped('harmless', 'a component that no kustomization uses', place);
      return unrendered(defined, file, `a ${defined.kind}: ${options.render ? 'run' : 'use --render, or'}`);
    } catch (error) {
      if (!(error instanceof InputError) || (!isDiscovered && !defined)) throw error;
      return skipped('invalid', error.message, place);
    }
  };

  // Charts and overlays can hold the objects of Flux and Argo CD, so these are known only after a first rendering.
  const first = new Map<FoundFile, Input | undefined>();
  for (const file of files) first.set(file, await read(file));
  const all = await locate(deliveriesIn(gitOpsObjects(first.values())));
  const byFile = deliveriesByFile(
    all,
    paths.filter((path) => path !== resolve('-')),
    present,
    options.render ?? false,
  );

  // Add the deliveries to the inputs. A chart is rendered again for each namespace and release that it is delivered as.
  const inputs: (Input | undefined)[] = skips;
  for (const [file, input] of first) {
    const deliveries = byFile.get(resolve(file.path));
    if (!deliveries || (input && 'reason' in input)) inputs.push(input);
    else if (packages.definedBy(file.path)?.kind === 'chart') {
      for (const delivery of new Map(deliveries.map((each) => [`${each.namespace}/${each.release}`, each])).values())
        inputs.push(await read(file, [delivery]));
    } else inputs.push(input ? { ...input, deliveries } : await read(file, deliveries));
  }

  // Collect the skips for what could not be rendered as it is deployed.
  const rendered = new Set(inputs.flatMap((input) => (input && 'chunks' in input ? [resolve(input.file)] : [])));
  const isExcluded = excluding(options.exclude);
  const reported = all.filter(({ by: { place } }) => !(place?.kustomization && isExcluded(place.file)));
  const templates = candidates.filter((file) => isTemplate(file) && !packages.ownerOf(file.path));
  const lookups: Skipped[] = [];
  for (const { path } of files) {
    if (packages.definedBy(path)?.kind === 'chart' && rendered.has(resolve(path)))
      lookups.push(...(await chartLookups(path, io)));
  }

  return [
    ...inputs.filter((input) => input !== undefined),
    ...lookups,
    ...(await unrenderedCharts(reported, rendered)),
    ...unappliedChanges(reported),
    ...(await unrenderedTemplates(
      templates.map(({ path }) => path),
      io,
    )),
  ];
}

function* gitOpsObjects(inputs: Iterable<Input | undefined>): Generator<ObjectToJudge> {
  for (const input of inputs) {
    if (!input || 'reason' in input) continue;
    for (const document of documentsIn(input, GITOPS_GROUPS)) if (!isSkipped(document)) yield document;
  }
}

function unrendered(one: Package, file: string, advice: string): Skipped {
  return skipped('unchecked', `${advice} \`${renderCommand(one)} | postern check -\``, { file, line: 1 });
}
