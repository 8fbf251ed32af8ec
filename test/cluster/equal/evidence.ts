/** What the judge can prove of a joined cluster: which snapshots decided a request, what they held, and when they were replaced. */
import { setTimeout as sleep } from 'node:timers/promises';
import { FOLDERS, factsKey, signedStore } from '#runtime/bundle';
import { answerFrom } from '#runtime/facts';
import { readStored } from '#snapshots';
import { GROUP } from './policies.ts';
import { SOURCES } from './story.ts';

const CONFIG_MAP = { apiVersion: 'v1', kind: 'ConfigMap' };
const PARAM_NEEDS = {
  named: { ...CONFIG_MAP, name: 'named' },
  selected: { ...CONFIG_MAP, selector: { matchLabels: { param: 'selected' } } },
  custom: { apiVersion: `${GROUP}/v1`, kind: 'Limit', name: 'custom' },
  late: { apiVersion: `${GROUP}/v1`, kind: 'Late', name: 'late' },
};
/** A log line can arrive after its response. */
const LOG_MS = 1_000;

/** `logs` gives the records of whatever answers the reviews. `trusted` gives the keys of the project and of the cluster. */
export function collectEvidence(bucket, logs, trusted) {
  /** Each snapshot that the bucket has had, the oldest first, with the bases of that moment. */
  const versions = [];
  const store = bucket.objects.set.bind(bucket.objects);
  bucket.objects.set = (key, stored) => {
    store(key, stored);
    if (key !== factsKey('prod')) return;
    const objects = new Map([...bucket.objects].filter(([name]) => name.startsWith(FOLDERS.facts)));
    versions.push({ etag: stored.etag, storedAt: Date.now(), objects });
  };

  async function decoded({ objects }) {
    const get = async (key) => ({ kind: 'object', bytes: new Uint8Array(objects.get(key).bytes), etag: '' });
    return readStored(signedStore({ get }, { trusted: await trusted() }), 'prod', {});
  }

  /** Resolves to `{ facts, time, failing, replacedAt }` for each snapshot that a log line of the request names. Without its namespace, one has no `facts`. */
  return async function snapshotsOf({ namespace, request, sentAt, tookMs }) {
    await sleep(Math.max(0, sentAt + tookMs + LOG_MS - Date.now()));
    const lines = logs().filter((line) => line.namespace === namespace && line.name === request.name && line.snapshot);

    const found = [...new Set(lines.map(({ snapshot }) => snapshot.replaceAll('"', '')))].map(async (etag) => {
      const index = versions.findLastIndex((version) => version.etag.includes(etag));
      const replacedAt = versions[index + 1]?.storedAt ?? Number.POSITIVE_INFINITY;
      const snapshot = await decoded(versions[index]);
      if (!snapshot.namespaces) throw new Error(`a snapshot has lost its namespaces: ${snapshot.sender?.failure}`);

      return { facts: factsIn(snapshot, namespace), time: snapshot.time, failing: failingIn(snapshot), replacedAt };
    });
    return Promise.all(found);
  };
}

/**
 * The names of the sources that cannot be listed. A sender beside a local copy writes the older form of a snapshot in its
 * first minutes. That form has one failure for all sources.
 */
function failingIn({ sender }) {
  if (sender?.failure) return Object.values(SOURCES);
  return (sender?.sources ?? []).filter(({ failure }) => failure).map(({ name }) => name);
}

/** The value of each fact of a story. */
function factsIn(snapshot, namespace) {
  const labels = snapshot.namespaces.get(namespace)?.metadata.labels;
  if (!labels) return undefined;

  const params = Object.entries(PARAM_NEEDS).map(([key, need]) => ({ key, namespace, ...need }));
  const objects = [{ ...snapshot.scope.lookups[0], key: 'lookup', namespace }];
  const { params: answers, objects: found } = answerFrom(snapshot, { namespaces: [], params, objects, access: [] });
  const binding = snapshot.rbac?.bindings.get(namespace)?.find(({ metadata }) => metadata.name === 'right');

  return {
    label: labels.label,
    selector: labels.selector,
    lookup: found.get('lookup').value?.[0].data.limit,
    ...Object.fromEntries(params.map(({ key }) => [key, answers.get(key).value?.[0].data.limit])),
    ...(snapshot.rbac && { right: binding?.subjects[0].name }),
  };
}
