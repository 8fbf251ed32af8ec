/** The webhook configurations for a cluster that the deployment does not see. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { compileSources, readManifests, writeWhole } from '#authoring/files';
import { type Io, shellCommand } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { makeRouting } from '#fleet/operations/bundles/routings.ts';
import { secretsPath, tokenPlaceholder, WAITING, WEBHOOKS } from '#fleet/operations/gitops/folder.ts';
import { declareFields, loadProject, type Project, tokenVariable } from '#fleet/project';
import { isEmptyScope } from '#runtime/facts';
import { PROJECT_FOLDER, SECRETS_FOLDER } from './project.ts';
import type { Shell } from './shell.ts';

export const UNSEEN_CLUSTER = 'trial';

const EXPORT_FOLDER = join(SECRETS_FOLDER, 'manifests');
const WEBHOOKS_FILE = join(SECRETS_FOLDER, 'webhooks.yaml');
const NEED_FACTS = 'need facts of the cluster: deploy again with `--context <name>`';

/** Whether the project has that cluster, and nobody has named its context yet. */
export function hasUnseenCluster({ clusters }: Project): boolean {
  return Object.hasOwn(clusters, UNSEEN_CLUSTER) && clusters[UNSEEN_CLUSTER]?.context === undefined;
}

/** Whether the policies in these files and folders need facts of a cluster. */
export async function needFacts(policies: readonly string[], io: Io): Promise<boolean> {
  const { compiled } = await compileSources(await readManifests(policies, io), undefined, false);
  const routing = compiled && makeRouting(compiled, [], { labels: {}, splitsVersions: true }).routing;
  return routing !== undefined && !isEmptyScope(routing.facts);
}

/** Without a cluster, nothing can send the facts, so the webhooks would wait for ever. Throws `InputError`. */
export async function refuseFacts(policies: readonly string[], io: Io): Promise<void> {
  if (await needFacts(policies, io)) throw new InputError(`nothing was changed, because the policies ${NEED_FACTS}`);
}

/** Publishes too. `sync --out` needs no cluster, but leaves the token out of its files. Throws `InputError` or `CommandFailed`. */
export async function writeWebhooks(shell: Shell, io: Io): Promise<void> {
  // Nothing can probe this cluster. As after `connect`, a person applies its webhooks, and sees at once if they fail.
  const settings = { sender: false, failClosedWithoutProof: true };
  if (!shell.isDryRun) await declareFields(await loadProject(PROJECT_FOLDER), UNSEEN_CLUSTER, settings);
  shell.change(['postern', 'sync', '--out', EXPORT_FOLDER, '--project', PROJECT_FOLDER]);
  if (shell.isDryRun) return;

  const folder = join(EXPORT_FOLDER, UNSEEN_CLUSTER);
  if (existsSync(join(folder, WAITING))) throw new InputError(`the policies are published, but ${NEED_FACTS}`);

  const [secret] = parseAllDocuments(
    readFileSync(secretsPath(await loadProject(PROJECT_FOLDER), UNSEEN_CLUSTER), 'utf8'),
  );
  const token = String(secret?.getIn(['stringData', tokenVariable()]));
  const webhooks = readFileSync(join(folder, WEBHOOKS), 'utf8').replaceAll(tokenPlaceholder(), token);
  await writeWhole(WEBHOOKS_FILE, webhooks, { mode: 0o600 });

  io.out(`wrote ${WEBHOOKS_FILE}, which holds a secret token; now apply it to one cluster:
  ${shellCommand(['kubectl', 'apply', '-f', WEBHOOKS_FILE])}
if its API server cannot reach the function, it refuses requests until you undo this:
  ${shellCommand(['kubectl', 'delete', '-f', WEBHOOKS_FILE])}\n`);
}
