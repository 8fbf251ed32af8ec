/** The cluster of a violation, for the playground: its version, its view of the policies, and the namespace of the request. */
import type { FleetSituation } from '#apps/console';
import { subjectsOfLine } from '#authoring/check';
import { readManifests } from '#authoring/files';
import type { Io } from '#authoring/output';
import { writeYaml } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { knownVersion } from '#engine/kubernetes';
import { contextOf, wantedLabelsOf } from '#fleet/operations';
import type { Project } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';

/** `namespace` is empty for a request without one. Throws `InputError`. */
export async function violationCluster(
  project: Project,
  name: string,
  cluster: Cluster | undefined,
  namespace: string,
  io: Io,
): Promise<Partial<FleetSituation>> {
  const sources = await readManifests(project.policies, { ...io, err: () => undefined });
  const kubernetes = cluster?.kubernetes ?? project.clusters[name]?.kubernetes;
  // The page has no postern.yaml, so it gets the labels too.
  const labels = Object.entries(wantedLabelsOf(project, name, cluster)).map((label) => label.join('='));
  const ofNamespace = namespace === '' ? [] : [await namespaceText(namespace, contextOf(project, name, cluster), io)];
  return {
    cluster: [...sources.map(({ text }) => text.trimEnd()), ...ofNamespace].join('\n---\n'),
    view: [name, ...labels].join(','),
    ...(kubernetes !== undefined && { kubernetes: knownVersion(kubernetes) }),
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
