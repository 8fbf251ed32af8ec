/**
 * Reads from the objects of Flux and Argo CD which folder or chart is deployed to which namespace. destinations.ts then
 * matches that to the local files, and warns of each field in `unapplied`.
 */
import { dns1123Label, dns1123Subdomain } from '#engine/kubernetes';
import { type Json, type JsonObject, objectAt, objectsAt, stringAt, valueAt } from '#engine/values';
import type { ObjectToJudge } from '../results.ts';

/** One folder or chart that Flux or Argo CD deploys. */
export interface GitOpsDelivery {
  /** The object that deploys it: a Kustomization, HelmRelease, Application or ApplicationSet. */
  readonly by: ObjectToJudge;
  /** The URL of the repository; empty when the files do not say it. */
  readonly url: string;
  /** Whether it is the repository that Flux was bootstrapped from. */
  readonly isBootstrap?: boolean;
  /** Relative to the root of the repository. Absent for a chart of a registry. */
  readonly path: string | undefined;
  /** Set if it is known to be a chart. */
  readonly chart: string | undefined;
  /** The name of the Helm release. Charts name their objects after it. */
  readonly release?: string | undefined;
  /** Whether it gives the chart other values than its defaults. */
  readonly hasValues?: boolean;
  readonly namespace: string | undefined;
  /** Whether `namespace` also replaces the one that an object names. */
  readonly overrides?: boolean;
  /** Whether the files in the subfolders of `path` are deployed too. */
  readonly isRecursive?: boolean;
  /** Its fields that change the objects, and that `check` does not apply. */
  readonly unapplied?: readonly string[];
}

/** The fields of Flux's Kustomization that change the objects, and that `check` does not apply. */
const FLUX_CHANGES = [
  'patches',
  'patchesStrategicMerge',
  'patchesJson6902',
  'images',
  'components',
  'postBuild',
  'commonMetadata',
  'namePrefix',
  'nameSuffix',
];

/**
 * Whether an object belongs to Flux or Argo CD. It then lives in their namespace, and not in that of the application.
 */
export function isOfGitOpsTool(object: JsonObject): boolean {
  const label = (key: string): string => stringAt(object, 'metadata', 'labels', key);
  return (
    /fluxcd\.(?:controlplane\.)?io\/|argoproj\.io\/(?:Application|AppProject|ImageUpdater)/.test(
      groupAndKind(object),
    ) ||
    ['flux', 'argocd'].includes(label('app.kubernetes.io/part-of')) ||
    label('argocd.argoproj.io/secret-type') !== ''
  );
}

function groupAndKind(object: JsonObject): string {
  return `${stringAt(object, 'apiVersion').split('/')[0]}/${stringAt(object, 'kind')}`;
}

const GROUP_SUFFIXES = ['toolkit.fluxcd.io', 'argoproj.io'] as const;

/** A quick test of a document's text: it matches every document that `deliveriesIn` reads. */
export const GITOPS_GROUPS = new RegExp(GROUP_SUFFIXES.join('|').replaceAll('.', '\\.'));

type Reader = (by: ObjectToJudge, repositories: readonly JsonObject[]) => readonly GitOpsDelivery[];

/** The readers by `<group>/<kind>`. Only documents that match `GITOPS_GROUPS` are parsed. */
const READERS: Readonly<Record<string, Reader>> = {
  'kustomize.toolkit.fluxcd.io/Kustomization': (by, repositories) => [
    {
      by,
      ...fluxSource(objectAt(by.object, 'spec', 'sourceRef'), repositories),
      path: stringAt(by.object, 'spec', 'path'),
      chart: undefined,
      namespace: validName(stringAt(by.object, 'spec', 'targetNamespace')),
      overrides: true,
      isRecursive: true,
      unapplied: filledFields(objectAt(by.object, 'spec')).filter((field) => FLUX_CHANGES.includes(field)),
    },
  ],
  'helm.toolkit.fluxcd.io/HelmRelease': helmRelease,
  'argoproj.io/Application': (by) => application(by, objectAt(by.object, 'spec')),
  // Generators are not run, so only what the template spells out counts. A path with `{{` is unknown.
  'argoproj.io/ApplicationSet': (by) =>
    application(by, objectAt(by.object, 'spec', 'template', 'spec')).map((delivery) =>
      delivery.path?.includes('{{')
        ? { ...delivery, path: undefined, chart: undefined, unapplied: ['generators', ...(delivery.unapplied ?? [])] }
        : delivery,
    ),
} satisfies Record<`${string}${(typeof GROUP_SUFFIXES)[number]}/${string}`, Reader>;
const REPOSITORY = 'source.toolkit.fluxcd.io/GitRepository';

/** Collects the deliveries among the subjects. It keeps only their objects and the GitRepositories in memory. */
export function deliveriesIn(subjects: Iterable<ObjectToJudge>): readonly GitOpsDelivery[] {
  const repositories: JsonObject[] = [];
  const found: (readonly [Reader, ObjectToJudge])[] = [];
  for (const subject of subjects) {
    const type = groupAndKind(subject.object);
    const read = READERS[type];
    if (read) found.push([read, subject]);
    else if (type === REPOSITORY) repositories.push(subject.object);
  }
  return found.flatMap(([read, subject]) => read(subject, repositories));
}

function helmRelease(by: ObjectToJudge, repositories: readonly JsonObject[]): readonly GitOpsDelivery[] {
  const spec = objectAt(by.object, 'spec');
  const source = objectAt(spec, 'chart', 'spec');
  const chart = stringAt(source, 'chart') || stringAt(spec, 'chartRef', 'name');
  const defaultRelease = [stringAt(spec, 'targetNamespace'), stringAt(by.object, 'metadata', 'name')]
    .filter(Boolean)
    .join('-');
  return [
    {
      by,
      ...fluxSource(objectAt(source, 'sourceRef'), repositories),
      path: stringAt(source, 'sourceRef', 'kind') === 'GitRepository' ? chart : undefined,
      chart,
      release: validName(stringAt(spec, 'releaseName') || defaultRelease, dns1123Subdomain),
      hasValues: Object.keys({ ...spec, ...source }).some((field) => /^values|^postRenderers$/.test(field)),
      namespace: validName(stringAt(spec, 'targetNamespace') || stringAt(by.object, 'metadata', 'namespace')),
    },
  ];
}

/** Resolves a `sourceRef` of Flux to the URL of the GitRepository of that name. */
function fluxSource(
  reference: Json | undefined,
  repositories: readonly JsonObject[],
): Pick<GitOpsDelivery, 'url' | 'isBootstrap'> {
  const name = stringAt(reference, 'name');
  const repository = repositories.find((candidate) => stringAt(candidate, 'metadata', 'name') === name);
  return { url: stringAt(repository, 'spec', 'url'), isBootstrap: name === 'flux-system' };
}

/** Returns a delivery for each source of an Argo CD Application that names a chart or a path. */
function application(by: ObjectToJudge, spec: JsonObject | undefined): readonly GitOpsDelivery[] {
  // The cluster gets what the hydrator has committed to another branch.
  if (objectAt(spec, 'sourceHydrator'))
    return [{ by, url: '', path: undefined, chart: undefined, namespace: undefined, unapplied: ['sourceHydrator'] }];

  const sources = objectsAt(spec, 'sources');
  const effectiveSources = sources.length > 0 ? sources : [objectAt(spec, 'source')];

  return effectiveSources.flatMap((source) => {
    const chart = stringAt(source, 'chart');
    const path = stringAt(source, 'path');
    if (chart === '' && path === '') return [];

    const kustomizeNamespace = stringAt(source, 'kustomize', 'namespace');
    return {
      by,
      url: stringAt(source, 'repoURL'),
      path: chart === '' ? path : undefined,
      chart: chart || (objectAt(source, 'helm') ? path : undefined),
      hasValues: Object.keys(objectAt(source, 'helm') ?? {}).some((field) => /^value|parameters$/i.test(field)),
      namespace: validName(kustomizeNamespace || stringAt(spec, 'destination', 'namespace')),
      release: validName(
        stringAt(source, 'helm', 'releaseName') || stringAt(by.object, 'metadata', 'name'),
        dns1123Subdomain,
      ),
      overrides: kustomizeNamespace !== '',
      isRecursive: valueAt(source, 'directory', 'recurse') === true,
      unapplied: argoChanges(source),
    };
  });
}

/** Lists the fields of an Argo CD source that change the objects, such as `kustomize.images` or `plugin`. */
function argoChanges(source: JsonObject | undefined): readonly string[] {
  const ofKustomize = filledFields(objectAt(source, 'kustomize')).filter(
    (field) => !['namespace', 'version'].includes(field),
  );
  return [...ofKustomize.map((field) => `kustomize.${field}`), ...(objectAt(source, 'plugin') ? ['plugin'] : [])];
}

/** Lists the fields whose value is a map, list or string that is not empty. So `patches: []` does not count. */
function filledFields(object: JsonObject = {}): readonly string[] {
  return Object.entries(object).flatMap(([field, value]) => (Object.keys(value ?? {}).length > 0 ? field : []));
}

/** Returns a name if it is valid, and `undefined` otherwise: for example if it is empty or has a variable. */
function validName(name: string, faultsOf = dns1123Label): string | undefined {
  return faultsOf(name).length === 0 ? name : undefined;
}
