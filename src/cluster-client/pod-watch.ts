/** Watches of a Pod's API server ("Efficient detection of changes" in the Kubernetes API concepts). */
import type { IncomingMessage } from 'node:http';
import { type JsonObject, objectAt, stringAt, valueAt } from '#engine/values';
import { ClusterError } from './cluster-error.ts';
import { objectIn, opened, type PodApi, readerOf, StatusError, throwUnreachable } from './pod-api.ts';
import { withConfirmedRefusal } from './starting-server.ts';

const TYPES = ['ADDED', 'MODIFIED', 'DELETED', 'BOOKMARK'] as const;
/** The server starts its timer after this side has, so a watch that lasts its time never seems shorter by more than a clock's error. */
const LEAST_SHARE = 0.95;
/** A watch that lasts so many times longer than asked has lost its connection without a sign. */
const MOST_SHARE = 1.5;
/** The shortest watch that gets a bookmark: kube-apiserver sends one two seconds before the end. */
const SHORTEST_SECONDS = 3;

interface WatchEvent {
  readonly type: (typeof TYPES)[number];
  /** In a bookmark, the object has only its `resourceVersion`. */
  readonly object: JsonObject;
}

export interface PodWatchOptions {
  readonly signal: AbortSignal;
  /** The server ends each watch after this time. */
  readonly seconds: number;
  /** Called when the server has accepted the first watch. `hastenBookmark` replaces the running watch by a short one. */
  readonly onOpen?: (hastenBookmark: () => void) => void;
  /** Called with the version of each bookmark, and of each event that the caller has taken. */
  readonly onDelivered?: (version: string) => void;
  /** Called when the server has ended a watch on time. It can still have changes for the next one. */
  readonly onEnd?: () => void;
}

/** The server has ended a watch before its time, for example because it shuts down. */
export class WatchEnded extends ClusterError {}

/**
 * The changes after a version, from one watch after another. `path` is from `pathOf`. It ends only by rejecting with `ClusterError`, which
 * is a `StatusError` of 410 when the version is too old. The caller must then list again.
 */
export async function* eventsSince(
  api: PodApi,
  path: string,
  firstVersion: string,
  { signal, seconds, onOpen, onDelivered, onEnd }: PodWatchOptions,
): AsyncGenerator<WatchEvent> {
  const [timeoutMs, place] = [seconds * 1000 * MOST_SHARE, path.replace(/\?.*/, '')];
  let resourceVersion = firstVersion;
  let isUrgent = false;
  let longWatch: IncomingMessage | undefined;
  const hastenBookmark = (): void => {
    isUrgent = true;
    longWatch?.destroy();
  };

  for (let isFirst = true; ; isFirst = false) {
    const isShort = isUrgent;
    const lengthMs = 1000 * (isShort ? Math.min(SHORTEST_SECONDS, seconds) : seconds);
    isUrgent = false;

    const parameters = new URLSearchParams({
      watch: 'true',
      allowWatchBookmarks: 'true',
      timeoutSeconds: String(lengthMs / 1000),
      resourceVersion,
    });
    const started = performance.now();
    const open = (): Promise<IncomingMessage> => opened(api, `${path}&${parameters}`, { signal, timeoutMs });
    const response = await withConfirmedRefusal(readerOf(api, signal), open);
    longWatch = isShort ? undefined : response;
    if (isUrgent) hastenBookmark();
    if (isFirst) onOpen?.(hastenBookmark);

    try {
      for await (const event of eventsIn(response.setEncoding('utf8'), path)) {
        resourceVersion = stringAt(event.object, 'metadata', 'resourceVersion');
        if (event.type !== 'BOOKMARK') yield event;
        onDelivered?.(resourceVersion);
      }
    } catch (error) {
      if (isUrgent && !isShort) continue;
      const hasStalled = performance.now() - started >= timeoutMs * LEAST_SHARE;
      throw hasStalled ? new ClusterError('other', `the watch of ${place} has stalled`) : error;
    }

    const lastedMs = performance.now() - started;
    if (lastedMs < lengthMs * LEAST_SHARE) throw new WatchEnded('other', `the watch of ${place} ended early`);
    onEnd?.();
  }
}

/** Each line is an event. */
async function* eventsIn(chunks: AsyncIterable<string>, path: string): AsyncGenerator<WatchEvent> {
  let rest = '';
  try {
    for await (const chunk of chunks) {
      // Only the chunk is searched: an event can have megabytes, and comes in hundreds of chunks.
      const lines = chunk.split('\n');
      lines[0] = rest + lines[0];
      rest = lines.pop() ?? '';
      for (const line of lines) yield eventOf(line, path);
    }
  } catch (error) {
    throwUnreachable(error as Error);
  }
  if (rest.trim() !== '') yield eventOf(rest, path);
}

function eventOf(line: string, path: string): WatchEvent {
  const event = objectIn(line);
  const object = objectAt(event, 'object');
  if (stringAt(event, 'type') === 'ERROR')
    throw new StatusError(Number(valueAt(object, 'code')), path, stringAt(object, 'message'));
  const type = TYPES.find((known) => known === stringAt(event, 'type'));
  if (type && object) return { type, object };
  throw new ClusterError('other', `the watch of ${path.replace(/\?.*/, '')} sent something that is no event`);
}
