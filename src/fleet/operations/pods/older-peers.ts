/**
 * Notices a function, a sender or a local copy that is older than `OLDEST_PEER_FORMAT`. Such a program refuses the
 * documents that this command writes. It goes on with those that it has, until it restarts.
 */
import { OLDEST_PEER_FORMAT } from '#runtime/bundle';
import type { Connection } from '../documents/connection.ts';
import { type FunctionAnswer, OLDEST_PEER_RELEASE } from '../documents/deployed.ts';
import { isRecent } from '../observe/by-sender.ts';
import type { Observation } from '../observe/observation.ts';
import { LOCAL_SERVICE } from './local-copy.ts';

const TOO_OLD = `older than ${OLDEST_PEER_RELEASE}, and cannot read what this command writes`;
const GUIDE = 'docs/operate/upgrade.md';

/** Describes a function that is too old, with the fix. `undefined` if it is new enough, or has not answered. */
export function olderFunctionProblem({ format }: FunctionAnswer): string | undefined {
  if (format === undefined || format >= OLDEST_PEER_FORMAT) return undefined;
  return `the function is ${TOO_OLD}: deploy this version (${GUIDE})`;
}

/**
 * The same for a cluster's sender, and for the server that its webhooks call. That is only a warning, because it is a
 * sync that delivers their new image. `now` is in milliseconds.
 */
export function olderPodsProblem(
  { service }: Connection,
  { sender, probed }: Observation,
  now: number,
): string | undefined {
  // The report of a sender that was removed stays in the store.
  const hasOlderSender = sender !== undefined && isRecent(sender.time, now) && isOlder(sender);
  const hasOlderServer = service !== undefined && probed?.kind === 'answered' && isOlder(probed.report);
  const hasOlderCopy = hasOlderServer && service === LOCAL_SERVICE;

  const pods = [...(hasOlderSender ? ['its sender'] : []), ...(hasOlderCopy ? ['its local copy'] : [])];
  if (pods.length > 0)
    return `${pods.join(' and ')} ${pods.length > 1 ? 'are' : 'is'} ${TOO_OLD}: the cluster must apply a sync with the \`image\` of this version (${GUIDE})`;

  return hasOlderServer ? `the server ${service} is ${TOO_OLD}: deploy this version (${GUIDE})` : undefined;
}

function isOlder({ format = 0 }: { readonly format?: number | undefined }): boolean {
  return format < OLDEST_PEER_FORMAT;
}
