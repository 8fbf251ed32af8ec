/**
 * Reads the objects of a repository: its manifests, and what its kustomizations and charts render.
 *
 * 1. survey.ts finds the files.
 * 2. read-input.ts turns each into an `RepositoryInput`: a text to parse, or a skip, which is the one with a `reason`.
 * 3. gitops.ts and destinations.ts find the *deliveries*: which files Flux or Argo CD deploy to which namespace.
 * 4. documents.ts parses the texts, one document at a time.
 */

import { basename, resolve } from 'node:path';
import { excluding, type FoundFile } from '#authoring/files';
import { type Io, oneLine } from '#authoring/output';
import { isSkipped, type ObjectToJudge, type SkippedInput, skipped } from '../results.ts';
import { chartLookups } from './chart-lookups.ts';
import {
  delivered,
  deliveriesByFile,
  type LocatedDelivery,
  locateDeliveries,
  unappliedChanges,
  unrenderedCharts,
} from './destinations.ts';
import { readManifestDocuments } from './documents.ts';
import { deliveriesIn, GITOPS_GROUPS, isOfGitOpsTool } from './gitops.ts';
import { unrenderedTemplates } from './other-tools.ts';
import { type FileInput, type RepositoryInput, readInput } from './read-input.ts';
import { warnOfRepeatedNamespaces } from './repeated-namespaces.ts';
import { type RepositoryOptions, type Survey, surveyRepository } from './survey.ts';

/**
 * Yields the objects of the files, which it reads anew at each call. With `kinds` (`<apiVersion>/<kind>`) it may leave
 * out objects of other kinds.
 */
export type ManifestRepository = (kinds?: readonly string[]) => Iterable<ObjectToJudge | SkippedInput>;

type ReadFile = (file: FoundFile, deliveries?: readonly LocatedDelivery[]) => Promise<RepositoryInput | undefined>;

/**
 * Finds the files of `paths`, and with `render` renders their charts and kustomizations. Throws `InputError` for a path
 * that is missing, or for a file that is named explicitly and is too large.
 */
export async function openRepository(options: RepositoryOptions, io: Io): Promise<ManifestRepository> {
  const inputs = await inputsOf(options, io);
  const { namespace } = options;
  const isExcluded = excluding(options.exclude);

  // The files can be read several times.
  const warned = new Set<string>();
  const warn = (text: string): void => {
    if (!warned.has(text)) io.err(`${oneLine(text)}\n`);
    warned.add(text);
  };

  const read: ManifestRepository = function* (kinds) {
    const wanted = kinds && patternForKinds(kinds);

    for (const input of inputs) {
      if ('reason' in input) {
        yield input;
        continue;
      }

      for (const documents of [
        readManifestDocuments(input, wanted, wanted ? undefined : warn),
        input.onUpgrade ?? [],
      ]) {
        for (const document of documents) {
          const { place } = document;
          // `--exclude` cannot keep Helm from rendering a template, so its objects are skipped here. That does not
          // apply to a kustomization: an excluded base is still deployed through its overlay.
          const isOfTemplate = place && place.file !== input.file && !place.kustomization;
          if (isOfTemplate && isExcluded(place.file) && !isExcluded(input.file))
            yield skipped('harmless', 'its template is excluded', place);
          else yield* withDestinations(document, input, namespace);
        }
      }
    }
  };
  return (kinds) => warnOfRepeatedNamespaces(read(kinds), warn);
}

/**
 * Builds a pattern for the text of documents that could have one of these kinds, so that no others are parsed. YAML can
 * also spell a kind with an escape or a tag, so any document with one of those matches too.
 */
function patternForKinds(kinds: readonly string[]): RegExp {
  const names = kinds.map((kind) => basename(kind).replace(/\W/g, '.'));
  return new RegExp([...names, String.raw`\\[xuU\r\n]|!!|!<`].join('|'));
}

/** The document once for each namespace that it is applied to. `namespace` is that of the command line. */
function withDestinations(
  document: ObjectToJudge | SkippedInput,
  { origin, deliveries, roleOf }: FileInput,
  namespace: string | undefined,
): readonly (ObjectToJudge | SkippedInput)[] {
  const isOfGitOps = deliveries.length > 0 || (!isSkipped(document) && isOfGitOpsTool(document.object));
  // A role marks a file that the chart or kustomization beside it does not use. Flux or Argo CD may still deploy it.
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
async function inputsOf(options: RepositoryOptions, io: Io): Promise<readonly RepositoryInput[]> {
  const survey = await surveyRepository(options);
  const read: ReadFile = (file, deliveries = []) => readInput(file, deliveries, survey, options, io);

  // Charts and overlays can hold the objects of Flux and Argo CD, so these are known only after a first rendering.
  const firstPass = new Map<FoundFile, RepositoryInput | undefined>();
  for (const file of survey.files) firstPass.set(file, await read(file));
  const deliveries = await locateDeliveries(deliveriesIn(gitOpsObjects(firstPass.values())));

  const paths = survey.paths.filter((path) => path !== resolve('-'));
  const byFile = deliveriesByFile(deliveries, paths, survey.present, options.render ?? false);
  const inputs = await withDeliveries(firstPass, byFile, survey, read);

  return [...survey.skips, ...inputs, ...(await renderingGaps(inputs, deliveries, survey, options, io))];
}

/**
 * Adds the deliveries to the inputs. A chart is rendered again for each namespace and release that it is deployed as.
 */
async function withDeliveries(
  firstPass: ReadonlyMap<FoundFile, RepositoryInput | undefined>,
  byFile: ReadonlyMap<string, readonly LocatedDelivery[]>,
  { packages }: Survey,
  read: ReadFile,
): Promise<readonly RepositoryInput[]> {
  const inputs: (RepositoryInput | undefined)[] = [];
  for (const [file, input] of firstPass) {
    const deliveries = byFile.get(resolve(file.path));
    if (!deliveries || (input && 'reason' in input)) {
      inputs.push(input);
    } else if (packages.definedBy(file.path)?.kind === 'chart') {
      const releases = new Map(deliveries.map((delivery) => [`${delivery.namespace}/${delivery.release}`, delivery]));
      for (const delivery of releases.values()) inputs.push(await read(file, [delivery]));
    } else {
      inputs.push(input ? { ...input, deliveries } : await read(file, deliveries));
    }
  }
  return inputs.filter((input) => input !== undefined);
}

/** Returns the skips for what could not be rendered as it is deployed. */
async function renderingGaps(
  inputs: readonly RepositoryInput[],
  deliveries: readonly LocatedDelivery[],
  { files, packages, templates }: Survey,
  { exclude }: RepositoryOptions,
  io: Io,
): Promise<readonly SkippedInput[]> {
  const rendered = new Set(inputs.flatMap((input) => ('chunks' in input ? [resolve(input.file)] : [])));
  const isExcluded = excluding(exclude);
  const reported = deliveries.filter(({ by: { place } }) => !(place?.kustomization && isExcluded(place.file)));

  const lookups: SkippedInput[] = [];
  for (const { path } of files) {
    if (packages.definedBy(path)?.kind === 'chart' && rendered.has(resolve(path)))
      lookups.push(...(await chartLookups(path, io)));
  }

  return [
    ...lookups,
    ...(await unrenderedCharts(reported, rendered)),
    ...unappliedChanges(reported),
    ...(await unrenderedTemplates(templates, io)),
  ];
}

function* gitOpsObjects(inputs: Iterable<RepositoryInput | undefined>): Generator<ObjectToJudge> {
  for (const input of inputs) {
    if (!input || 'reason' in input) continue;
    for (const document of readManifestDocuments(input, GITOPS_GROUPS)) if (!isSkipped(document)) yield document;
  }
}
