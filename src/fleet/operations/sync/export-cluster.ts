/** `sync --out` for one cluster: readies the store, and writes the manifests that a GitOps tool applies. It needs no access to the cluster. */

import { dirname, join, relative } from 'node:path';
import type { Diagnostic } from '#engine/diagnostics';
import type { JsonObject } from '#engine/values';
import type { Cluster } from '#runtime/bundle';
import { applyConnection, type Connected, documentOf, record } from '../connect/apply.ts';
import { objectsWithin } from '../connect/choose-facts.ts';
import { endRotation } from '../connect/operations.ts';
import { type ConnectionPlan, type ConnectionRequest, planConnection } from '../connect/plan.ts';
import { providedScope } from '../facts/send.ts';
import type { Fleet } from '../fleet.ts';
import { wantedBackstop } from '../objects/backstop.ts';
import { installedAmong, installedIn } from '../objects/installed.ts';
import { outageIn } from '../objects/outage.ts';
import { isSuspended } from '../objects/suspend.ts';
import { type ProbeFailure, probeCluster } from '../proof/probe.ts';
import { recentSender } from '../proof/witness.ts';
import { changeCluster, readCluster } from '../stored/clusters.ts';
import { canDeploySender, connectionOf, senderKeyOf } from '../stored/connection.ts';
import { tokenDigest } from '../tokens.ts';
import { notes, settingChanges } from './describe.ts';
import {
  CHART,
  chartText,
  type Exported,
  FACTS,
  filesOf,
  HEADER,
  NATIVE,
  readExport,
  secretsPath,
  secretsText,
  WEBHOOKS,
  yamlOf,
} from './export-files.ts';
import { failingOpen } from './loosen.ts';
import { newFolderWarnings } from './new-folder.ts';
import { chartAnnotations, recoverExport } from './recover-export.ts';
import type { ClusterResult } from './sync-cluster.ts';

const NEEDS_PROOF =
  'it fails open until a probe has passed: apply these files, and sync again once its sender has reported';
const WITHOUT_SENDER = 'Without a sender, set `sender: true` or `failClosedWithoutProof: true`';

/** Writes a file unless it has that text, and adds that to the actions. */
interface Writer {
  readonly actions: string[];
  /** A file of the cluster's folder, with the header. */
  manifest(file: string, text: string | undefined): Promise<void>;
  /** A fresh checkout never has this file, so it counts as a change only when a secret `isNew`. */
  secrets(path: string, text: string, isNew: boolean): Promise<void>;
}

/** Throws `InputError`. */
export async function exportCluster(
  fleet: Fleet,
  asked: ConnectionRequest,
  out: string,
  isDryRun: boolean,
): Promise<ClusterResult> {
  const { name } = asked;
  const last = await readExport(fleet, join(out, name), secretsPath(fleet.project, name));
  const { plan, lacksProof } = await planExport(fleet, { ...asked, out }, last);
  const backstop = await wantedBackstop(fleet, name, documentOf(plan), plan.served);
  const connected = isDryRun ? undefined : await applyConnection(fleet, plan);
  const { failure } = connected ?? {};
  const writer = createWriter(fleet, join(out, name), isDryRun);
  const { actions } = writer;
  const result = {
    name,
    actions,
    ...(await outageIn(fleet, name, plan.document, plan.served)),
    diagnostics: [
      ...(connected?.plan ?? plan).diagnostics,
      ...notes(fleet, plan, backstop.leftOut),
      ...newFolderWarnings(fleet.project, plan, out, last),
    ],
  };
  const files = filesFor(fleet, plan, last, backstop.objects, failure);
  if (failure && !failure.isFacts) {
    await loosenFiles(fleet, plan, last, writer);
    if (last.chart && asked.channel?.restored) await writer.manifest(NATIVE, files[NATIVE]);
    const written = actions.length > 0 ? 'only what needs no probe' : 'no file';
    return { ...result, failure: `${failure.reason}; ${written} was written` };
  }

  actions.push(...(await settingChanges(fleet, plan)));
  // Webhooks that work stay until the facts of the new ones are there.
  const keepsWebhooks = failure !== undefined && last.webhooks.length > 0;
  if (keepsWebhooks) await loosenFiles(fleet, plan, last, writer);
  else if (isSuspended({ configurations: last.webhooks })) actions.push('end the suspension');
  const cluster = connected && (keepsWebhooks ? connected.cluster : await noteWritten(fleet, connected));
  for (const [file, text] of Object.entries(files))
    if (!(keepsWebhooks && file === WEBHOOKS)) await writer.manifest(file, text);
  if (cluster) {
    await writeSecrets(fleet, plan, last, writer);
    const noted = await record(fleet, name, cluster, { backstop: backstop.digest });
    if (plan.connection.isRotating) {
      if (await endRotationIfSeen(fleet, plan, noted)) actions.push('end the old token');
      else result.diagnostics.push(rotationWarning(plan));
    }
  }
  const stored = (await readCluster(fleet.store, name)) ?? documentOf(plan);
  await writer.manifest(CHART, chartText(chartAnnotations(name, stored)));
  if (failure) return { ...result, failure: `${failure.reason}; ${factsFix(fleet, plan)}, then sync again` };
  if (!lacksProof) return result;
  return { ...result, failure: plan.connection.sender ? NEEDS_PROOF : `${NEEDS_PROOF}. ${WITHOUT_SENDER}` };
}

/** A prefilter needs no proof: if the API server cannot reach the function, it refuses only violators. `failClosed` would refuse all. */
async function planExport(
  fleet: Fleet,
  asked: ConnectionRequest,
  last: Exported,
): Promise<{ readonly plan: ConnectionPlan; readonly lacksProof: boolean }> {
  const { name, settings } = asked;
  const before = await readCluster(fleet.store, name);
  const request = {
    ...asked,
    recovered: await recoverExport(fleet, asked, last),
    sender: await recentSender(fleet, name, before),
  };
  const lacksProof = settings.failClosed === true && !(await mayFailClosed(fleet, request, before));
  const allowed = lacksProof ? { ...request, settings: { ...settings, failClosed: false } } : request;
  return { plan: await planConnection(fleet, allowed), lacksProof };
}

/** One probe through the API server must have passed: the sender's, or one from this machine. */
async function mayFailClosed(
  fleet: Fleet,
  { name, settings, recovered, sender }: ConnectionRequest,
  before: Cluster | undefined,
): Promise<boolean> {
  const known = connectionOf(name, before ?? recovered);
  if (settings.failClosedWithoutProof || known.record.mayFailClosed) return true;
  if (!before) return false;
  if (known.failClosed && !before.routings) return true;
  const probed = await (sender?.probe() ?? probeCluster(fleet.cluster(settings.context ?? name), 'installed'));
  return probed.kind === 'answered' && probed.report.cluster === name && probed.report.facts === undefined;
}

function createWriter(fleet: Fleet, folder: string, isDryRun: boolean): Writer {
  const actions: string[] = [];
  const write = async (path: string, text: string, options = {}): Promise<boolean> => {
    if ((await fleet.readFile(path)) === text) return false;
    if (!isDryRun) await fleet.writeFile(path, text, options);
    return true;
  };
  return {
    actions,
    async manifest(file, text) {
      const path = join(folder, file);
      if (await write(path, `${HEADER}${text}`)) actions.push(`write ${relative('.', path)}`);
    },
    async secrets(path, text, isNew) {
      await write(join(dirname(path), '.gitignore'), '*\n');
      if ((await write(path, text, { mode: 0o600 })) && isNew)
        actions.push(`write ${relative('.', path)}; deliver its Secrets to the cluster`);
    },
  };
}

/** The store keeps older routings for a cluster that lags, which then has their old rights too. These files need only their own. */
function filesFor(
  fleet: Fleet,
  plan: ConnectionPlan,
  last: Exported,
  native: readonly JsonObject[],
  failure: ProbeFailure | undefined,
): Readonly<Record<string, string>> {
  const { request, served, document, facts, connection } = plan;
  const inFiles = [served.routing, ...(failure ? [routingIn(last, request.name)] : [])];
  const routings = (document.routings ?? []).filter(({ routing }) => inFiles.includes(routing));
  const objects = objectsWithin(fleet, request.name, facts, providedScope(routings, connection.secretParams));
  return filesOf(fleet.project, { ...plan, facts: { ...facts, objects } }, native);
}

function routingIn({ webhooks }: Exported, name: string): string | undefined {
  return installedAmong(webhooks, name).routings[0];
}

/** Lets the present webhooks fail open, if the plan asks for that. */
async function loosenFiles(fleet: Fleet, plan: ConnectionPlan, last: Exported, writer: Writer): Promise<void> {
  const opened = await failingOpen(fleet, plan, last.webhooks, routingIn(last, plan.request.name));
  if (opened.length > 0) await writer.manifest(WEBHOOKS, yamlOf(opened));
}

/** Comes before the file is written: a routing that is wrongly taken for unwritten would lose its facts. */
async function noteWritten({ store }: Fleet, { plan: { request }, cluster }: Connected): Promise<Cluster> {
  const connection = connectionOf(request.name, cluster);
  const { unwritten, ...rest } = connection.record;
  if (unwritten === undefined) return cluster;
  return changeCluster(store, request.name, cluster, { ...cluster, connection: { ...connection, record: rest } });
}

function writeSecrets({ project }: Fleet, plan: ConnectionPlan, last: Exported, writer: Writer): Promise<void> {
  const {
    request: { name },
    before,
    token,
    facts,
  } = plan;
  const isNew =
    !before?.tokens.includes(tokenDigest(token)) || senderKeyOf(name, before) !== senderKeyOf(name, documentOf(plan));
  // A key that can no longer be derived is still in use.
  const keepsKey = facts.secrets.length === 0 && (facts.source === 'snapshot' || facts.prober);
  return writer.secrets(
    secretsPath(project, name),
    secretsText(token, keepsKey ? last.secrets.slice(1) : facts.secrets),
    isNew,
  );
}

/** The old token ends once the sender, or this machine, sees only the new one in the cluster. Returns whether it has ended. */
async function endRotationIfSeen(
  fleet: Fleet,
  { request, connection }: ConnectionPlan,
  cluster: Cluster,
): Promise<boolean> {
  const { name, sender } = request;
  const installed =
    sender?.installed ?? (await installedIn(fleet.cluster(connection.context), name).catch(() => undefined));
  return installed !== undefined && endRotation(fleet, name, cluster, installed);
}

function rotationWarning({ connection }: ConnectionPlan): Diagnostic {
  const seen = connection.sender
    ? 'its sender has seen the new one'
    : 'this machine or a sender (`sender: true`) can see the new one';
  return {
    severity: 'warning',
    code: 'old-token',
    message: 'the old token is still valid',
    help: `deliver the Secret from .postern/clusters/, and sync again once ${seen} in the cluster`,
  };
}

function factsFix({ project }: Fleet, { request, facts }: ConnectionPlan): string {
  if (facts.source === 'live' || canDeploySender(project)) return `apply ${FACTS}`;
  return `run \`postern facts watch ${request.name}\` where the cluster can be reached, or give postern.yaml a bucket and an \`image\` for a sender`;
}
