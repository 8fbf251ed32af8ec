/**
 * Writes the advice for an application's CI job that fails because documents were skipped, and so not judged. It names
 * the inputs of postern's GitHub Action and GitLab job, such as `path`, and not the command's flags.
 */

import { dirname } from 'node:path';
import { oneLine, someOf } from '#authoring/output';
import { plural } from '#engine/values';
import type { SkippedInput } from '../results.ts';

/**
 * Returns one message for all `skips`, which are those that fail the check. An empty list means that nothing was
 * judged.
 */
export function inputAdvice(skips: readonly SkippedInput[]): string {
  if (skips.length === 0)
    return 'set the input `path` to the manifests, the kustomization or the chart that you deploy';

  const files = withoutDuplicates(skips.map(({ place, name }) => place?.kustomization ?? place?.file ?? name));
  const places = withoutDuplicates(files.map((file) => (dirname(file) === '.' ? file : dirname(file))));
  const namespaces = withoutDuplicates(skips.flatMap(({ otherNamespace }) => otherNamespace ?? []));

  // A failed rendering is recognised by its text: ../repository/render.ts begins it with the command, and then quotes
  // Helm's own error.
  const charts = skips.filter(({ reason }) => reason.startsWith('`helm template'));
  const lacksDependencies = ({ reason }: SkippedInput): boolean => reason.includes('missing in charts/');

  const fixes = [
    namespaces.length > 0 && `set \`namespace\` to the one that they name (${someOf(namespaces, 'namespaces')})`,
    charts.some(lacksDependencies) && 'name the chart in `build-dependencies`',
    charts.some((chart) => !lacksDependencies(chart)) && 'give the chart its `values`',
  ].filter(Boolean);

  return oneLine(
    `${plural(skips.length, 'document')} could not be judged, in ${someOf(places, 'places')}. ` +
      'Set the input `path` to only what you deploy to this namespace, or leave out the rest with `exclude`. ' +
      `If you do deploy these, ${fixes.join(', and ') || 'do what their messages say'}`,
  );
}

function withoutDuplicates(texts: readonly string[]): readonly string[] {
  return [...new Set(texts)];
}
