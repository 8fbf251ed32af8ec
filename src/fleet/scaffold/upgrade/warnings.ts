/** What an upgrade leaves to a person, because it could break what runs. Each function gives `undefined` if all is well. */

import { join } from 'node:path';
import { readYamlValues } from '#compiler/manifest';
import { valueAt } from '#engine/values';
import { loadProject, NO_IMAGE, PROJECT_FILE, releasedImage } from '#fleet/project';
import { readTextIfPresent } from '../disk.ts';
import { REACH_ANNOTATIONS } from '../platforms/node.ts';
import { deploymentTargetOf, type ProjectValues } from '../values.ts';

/** An upgrade does not remove the function URL itself, because a CDN at `url` may call it. */
export async function publicUrlWarning(folder: string, { store, url }: ProjectValues): Promise<string | undefined> {
  const settings = (await readTextIfPresent(join(folder, 'serverless.yml'))) ?? '';
  if (deploymentTargetOf(store, url).hasPublicUrl || !/^ +url: true/m.test(settings)) return undefined;

  return `clusters call ${url}, but serverless.yml also makes a public function URL: remove \`url: true\`, unless that address leads there`;
}

/** `before` is the image that the project had before the upgrade. */
export async function imageWarning(folder: string, before: string | undefined): Promise<string | undefined> {
  if (before === undefined) return undefined;
  const [{ image }, released] = await Promise.all([loadProject(folder), releasedImage(folder)]);
  if (image === undefined) return `the clusters will lose their senders: ${NO_IMAGE}`;
  const stays = `\`image\` in ${PROJECT_FILE} is still ${image}`;
  if (released === undefined) return `${stays}: build one of this version (docs/start/install.md#a-clone)`;
  // A mirror has the same digest.
  if (image.split('@')[1] === released.split('@')[1]) return undefined;
  return `${stays}: remove it, or set it to your mirror of ${released}`;
}

/** An upgrade does not change a running load balancer. */
export async function reachWarning(folder: string, { centralChart }: ProjectValues): Promise<string | undefined> {
  const [values] = readYamlValues((await readTextIfPresent(join(folder, 'values.yaml'))) ?? '');
  if (centralChart?.hasFullReach !== false || valueAt(values, 'service', 'type') !== 'LoadBalancer') return undefined;

  // A cluster is in one cloud, so a team that has added one of them has decided.
  const annotations = Object.entries(REACH_ANNOTATIONS);
  if (annotations.some(([name]) => valueAt(values, 'service', 'annotations', name) !== undefined)) return undefined;

  const lines = annotations.map(([name, { value, without }]) => `\n  ${name}: ${value} # or else, ${without}`);
  return `the load balancer stays as it is: if one of these concerns you, add it to \`service.annotations\` in values.yaml${lines.join('')}`;
}
