/** The cluster of a violation, for the playground: its version, the policies that it enforces now, and the namespace of the request. */
import type { FleetSituation } from '#apps/console';
import { viewManifests } from '#apps/console/view-manifests.ts';
import { subjectsOfLine } from '#authoring/check';
import type { Io } from '#authoring/output';
import { writeYaml } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { knownVersion, SUPPORTED_VERSIONS } from '#engine/kubernetes';
import { contextOf, type Fleet } from '#fleet/operations';
import { readRunningPolicies } from '#fleet/operations/health/enforced-now.ts';
import { projectDocuments } from './project-documents.ts';

/** A bundle has these only in a compiled form, so they come from the project's files. */
const KINDS_OF_FILES: readonly string[] = ['CustomResourceDefinition', 'Attestor', 'TrustedRoot'];

/** `namespace` is empty for a request without one. Throws `InputError`. */
export async function violationCluster(
  fleet: Fleet,
  name: string,
  namespace: string,
  io: Io,
): Promise<Partial<FleetSituation>> {
  const { cluster, enforced, compiled, description } = await readRunningPolicies(fleet, name);
  const ofFiles = (await projectDocuments(fleet, io)).filter(({ kind }) => KINDS_OF_FILES.includes(kind));
  const objects = [...viewManifests(compiled), ...ofFiles.map(({ object }) => object)];
  const ofNamespace =
    namespace === '' ? [] : [await namespaceText(namespace, contextOf(fleet.project, name, cluster), io)];

  const kinds = [...new Set(ofFiles.map(({ kind }) => kind))];
  const order = compiled.mutating.map((policy) => policy.name);
  const origin = [
    description,
    kinds.length > 0 && `Each ${kinds.join(' and ')} is from the project's files, and can differ there.`,
    order.join() !== order.toSorted().join() &&
      'This page runs mutations in the order of their names, and that cluster in another.',
  ];

  const version = cluster.kubernetes ?? fleet.project.clusters[name]?.kubernetes;
  return {
    cluster: [writeYaml(objects.map((object) => ({ object, comments: [] }))).trimEnd(), ...ofNamespace].join('\n---\n'),
    origin: origin.filter(Boolean).join(' '),
    view: [name, ...Object.entries(enforced.view.labels).map((label) => label.join('='))].join(','),
    ...(version !== undefined && {
      kubernetes: SUPPORTED_VERSIONS.find((known) => known === version) ?? knownVersion(version),
    }),
  };
}

/** The manifest of a namespace. An explanation needs it, because its labels choose the bindings. */
async function namespaceText(name: string, context: string, io: Io): Promise<string> {
  const found = await subjectsOfLine({ resource: 'namespaces', namespace: '', name }, context, io).catch(
    (error: unknown) => {
      if (error instanceof InputError) return [];
      throw error;
    },
  );
  if (found.length === 0) return '# The namespace could not be fetched, so its labels are not known.\n';
  return writeYaml(found.map(({ object }) => ({ object, comments: [] })));
}
