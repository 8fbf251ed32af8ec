/** The settings with which a cluster is connected next: the declared ones, over those that were detected, with the record. */

import { relative } from 'node:path';
import type { DeclaredCluster } from '#fleet/project';
import { CONNECTION_FIELDS } from '#fleet/project';
import type { ClusterRecord, Connection } from '../documents/connection.ts';
import { connectionOf, isAudited, isJoined } from '../documents/connection.ts';
import { LOCAL_SERVICE } from '../pods/local-copy.ts';
import { isSameLabels } from '../rollout/views.ts';
import { without } from '../without.ts';
import type { AcceptedCredentials } from './credentials.ts';
import type { RenderInput } from './input.ts';

type StoredSettings = Pick<DeclaredCluster, keyof typeof CONNECTION_FIELDS>;

export function nextConnection(input: RenderInput, { isRotating }: AcceptedCredentials): Connection {
  const { request, project, published, observed } = input;
  const { name, settings, isByHand } = request;
  const known = connectionOf(name, published.last);
  const stored: StoredSettings = Object.fromEntries(
    Object.entries(settings).filter(([field]) => field in CONNECTION_FIELDS),
  );
  const {
    labels: _,
    failClosed,
    prefilter = project.prefilter,
    timeoutSeconds = project.timeoutSeconds,
    ...given
  } = stored;
  const { labels } = published.wanted;
  const failsClosed = failClosed === true && mayFailClosed(input);
  // Whoever applies a file by hand has asked for it. A sync with access notes it after its probe.
  const isAllowedToClose = isByHand ? failClosed || prefilter : failsClosed && !observed.hasAccess;
  return {
    provider: observed.provider ?? known.provider,
    facts: known.facts,
    ...given,
    context: settings.context ?? name,
    // The copy has no unsealing key, and so cannot open the credentials for live facts.
    ...(settings.localCopy && { service: LOCAL_SERVICE, facts: 'snapshot' }),
    ...(!isSameLabels(labels, {}) && { labels }),
    ...(failsClosed && { failClosed: true }),
    ...(prefilter && { prefilter }),
    ...(timeoutSeconds !== undefined && { timeoutSeconds }),
    ...(isRotating && { isRotating }),
    record: { ...nextRecord(input, known.record), ...(isAllowedToClose && { mayFailClosed: true }) },
  };
}

/**
 * If the API server cannot reach the function, `failClosed` refuses every request. So a probe through that API server must pass first.
 * A prefilter needs no such proof, because it refuses only violators.
 */
function mayFailClosed({ request, published: { before, last }, observed }: RenderInput): boolean {
  const known = connectionOf(request.name, last);
  // Store format 1 has no record. Such a cluster fails closed already.
  const wasClosedWithoutRecord = before !== undefined && !before.routings && known.failClosed;
  return Boolean(
    observed.hasAccess ||
      observed.isProved ||
      known.record.mayFailClosed ||
      wasClosedWithoutRecord ||
      request.settings.failClosedWithoutProof,
  );
}

/** Without what depends on the routing. `render` adds that. */
function nextRecord(
  { request, project, published, observed, secrets }: RenderInput,
  known: ClusterRecord,
): ClusterRecord {
  const { settings, out, forgets } = request;
  const [applied, second] = observed.installed?.routings ?? [];
  const [callerDigest] = isJoined(settings) ? secrets.tokens : [];
  return {
    ...without(known, 'hasSender', 'senderKey', 'out', 'unwritten', 'ownerLabel', 'recipe', 'callerDigest'),
    firstLabels: published.first,
    salt: secrets.salt,
    ...(callerDigest && { callerDigest }),
    ...(isAudited(settings) && project.ownerLabel !== undefined && { ownerLabel: project.ownerLabel }),
    ...(observed.uid && { uid: observed.uid }),
    ...(out !== undefined && { out: relative(project.folder, out) || '.' }),
    ...(applied !== undefined && second === undefined && { applied }),
    ...(forgets && published.previous && { forgotten: published.previous.digest }),
  };
}
