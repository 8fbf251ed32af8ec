/**
 * Recognises the files of tools other than kubectl, kustomize and Helm whose templates postern cannot render.
 */
import { basename, extname } from 'node:path';
import { readText } from '#authoring/files';
import { type Io, someOf } from '#authoring/output';
import { groupBy, type Json, objectsAt, stringAt } from '#engine/values';
import { type SkippedInput, skipped } from '../results.ts';

/** Jsonnet, CUE, Terraform, and text templates such as `web.yaml.j2`. */
export const TEMPLATE_FILE_NAMES =
  /\.(?:jsonnet|libsonnet|cue|tf|j2|jinja2?|erb|tpl|tmpl|gotmpl|tftpl|template|envsubst)$|\.ya?ml\.in$/;

/**
 * Signs that a template produces Kubernetes objects: an `apiVersion` in any of those languages, a constructor of a
 * Jsonnet library, a Terraform resource, or the releases of a helmfile.
 */
const MAKES_OBJECTS =
  /apiVersion["']?\s*[:=]\s*["']?(?:[\w.-]+\/)?v\d|\b(?:apps|batch|core)\.v1\.|^resource "(?:kubernetes_|helm_release)|^releases:/m;

/** Files that produce no manifests: templates of documentation and of Chart.yaml, and the schemas of CUE. */
const NO_MANIFESTS = /\.md\.\w+$|Chart\.yaml\.\w+$|cue\.mod/;

/** A template of ytt is valid YAML, with its expressions in comments. */
export const YTT_VALUE = /^ *\w+: #@ /m;

export const CANNOT_RENDER = 'postern cannot render this; pipe the output of its tool into `postern check -`';

/**
 * Whether a tool makes or changes other objects from this document: an OpenShift Template, a HelmChart of k3s, a
 * helmfile, or a file of Argo CD's overrides.
 */
export function isToolTemplate(document: Json, file: string): boolean {
  const type = `${stringAt(document, 'apiVersion')}/${stringAt(document, 'kind')}`;
  return (
    ['template.openshift.io/v1/Template', 'helm.cattle.io/v1/HelmChart'].includes(type) ||
    objectsAt(document, 'releases').some((release) => stringAt(release, 'chart') !== '') ||
    /^helmfile\b/.test(basename(file)) ||
    basename(file).startsWith('.argocd-source')
  );
}

/**
 * Returns warnings for those of the template `files` that seem to produce Kubernetes objects. There is only one for
 * each file extension, since a library can have hundreds of such files.
 */
export async function unrenderedTemplates(files: readonly string[], io: Io): Promise<readonly SkippedInput[]> {
  const templates: string[] = [];
  for (const file of files.filter((path) => !NO_MANIFESTS.test(path)))
    if (MAKES_OBJECTS.test(await readText(file, io).catch(() => ''))) templates.push(file);

  return [...groupBy(templates, (file) => extname(file)).values()].map(([file = '', ...others]) => {
    const likewise = others.length > 0 ? `. The same holds for ${someOf(others, 'files')}` : '';
    return skipped('warning', `${CANNOT_RENDER}${likewise}`, { file, line: 1 });
  });
}
