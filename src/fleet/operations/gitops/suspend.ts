/** `postern suspend --out`: the emergency switch for a cluster that gets its manifests through Git. */

import { join, relative } from 'node:path';
import { InputError } from '#engine/diagnostics';
import { stringAt } from '#engine/values';
import type { Cluster } from '#runtime/bundle';
import type { Disk, Fleet } from '../fleet.ts';
import { deliveryFor } from '../hints.ts';
import { withEntries } from '../objects/installed.ts';
import { parseManifestObjects } from '../objects/manifest-text.ts';
import { DIGEST_ANNOTATION } from '../objects/objects.ts';
import { isSuspended, SUSPENDED } from '../objects/suspend.ts';
import {
  formatExportedYaml,
  KUSTOMIZATION,
  kustomizationText,
  NATIVE,
  TEMPLATE,
  templateText,
  WEBHOOKS,
  withHeader,
} from './folder.ts';
import { webhooksIn } from './webhooks-file.ts';

/** Whether the exported files of a cluster are suspended. False without such files. */
export async function areFilesSuspended(fleet: Fleet, name: string, cluster: Cluster): Promise<boolean> {
  const delivery = deliveryFor(fleet.project, [[name, cluster]]);
  if (delivery.kind !== 'export') return false;
  return isSuspended({ configurations: webhooksIn(await fleet.readFile(join(delivery.folder, name, WEBHOOKS))) });
}

/**
 * The patch that makes Flux skip all objects but the webhook configurations, which alone lack the annotation `DIGEST_ANNOTATION`.
 * Flux applies nothing if its dry run of one object is refused. Webhooks that do not skip postern's own objects, as
 * before Kubernetes 1.29, can refuse the sender's roles. A skipped object stays in Flux's inventory, and so is not pruned.
 *
 * It is in the kustomization and not in the manifests, because Argo CD would send each changed object to the cluster.
 */
const ONLY_WEBHOOKS = {
  target: { annotationSelector: DIGEST_ANNOTATION },
  patch: '[{"op": "add", "path": "/metadata/annotations/kustomize.toolkit.fluxcd.io~1reconcile", "value": "disabled"}]',
};

/**
 * Rewrites a cluster's exported files so that they admit everything: the webhooks match nothing, and the native policies
 * lose their bindings. It needs no cluster, function, store or key, and the user must still commit the files. The next
 * export that reaches the function ends the suspension, unless the function lacks facts. Throws `InputError`.
 */
export async function suspendExport(disk: Disk, folder: string): Promise<readonly string[]> {
  const webhooks = webhooksIn(await disk.readFile(join(folder, WEBHOOKS)));
  if (webhooks.length === 0)
    throw new InputError(
      `\`${join(folder, WEBHOOKS)}\` is missing or damaged: check the name and --out, or restore it from Git`,
    );

  const native = parseManifestObjects(await disk.readFile(join(folder, NATIVE)));
  const suspended = formatExportedYaml(webhooks.map((configuration) => withEntries(configuration, SUSPENDED)));
  const files = {
    [WEBHOOKS]: suspended,
    [NATIVE]: formatExportedYaml(
      native.filter((object) => !stringAt(object, 'kind').endsWith('AdmissionPolicyBinding')),
    ),
    // Leave out the chart's check of the token. During a rotation Argo CD can have a token that the check refuses, and
    // would then apply nothing.
    [TEMPLATE]: templateText(suspended),
    [KUSTOMIZATION]: kustomizationText({ patches: [ONLY_WEBHOOKS] }),
  };

  for (const [file, text] of Object.entries(files)) await disk.writeFile(join(folder, file), withHeader(text), {});
  return Object.keys(files).map((file) => `write ${relative('.', join(folder, file))}`);
}
