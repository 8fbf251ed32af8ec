/** The rules of docs/maintainers/rules.md#facts-never-go-back. Each function throws for a rule that is broken. */
import { gunzipSync } from 'node:zlib';
import { digestOf, factsBaseKey, factsKey } from '#runtime/bundle';
import { selectWithChanges, snapshotWithChanges } from '#runtime/facts';
import { decodeSnapshot } from '#runtime/serve';
import { SECRET_VALUE, SOURCES } from './cluster.ts';

const ABSENT = 'absent';
const BY_OLD_SOURCE = /decided by the last state/;
const WARNS_OF_AGE = /decided by the last state|may be out of date/;
/** A snapshot that has been in the store for so long counts, or the answer warns. */
const BOUND_MS = 2_000;

function demand(holds, rule, text) {
  if (!holds) throw new Error(`rule ${rule}: ${text}`);
}

export function createJudge(cluster, count) {
  const { bucket, unsealingKey } = cluster.world;
  const judged = new Map();
  let stored = {};
  /** What the store has had since the last restore, each with its time `at` by the monotonic clock. */
  let history = [];
  /** The param's version when it was last unread. An instance then has no state of it, so a restored one may follow. */
  let [unreadAt, unreadBeforeRestore] = [0, 0];

  /** An absence stands for the first deletion since the version `least`. */
  function demandNewer(seen, source, found, where, least = seen[source] ?? 0) {
    const version = found === ABSENT ? cluster.absences.find((deletion) => deletion >= least) : Number(found);
    demand(version >= least, 1, `${where} went back from version ${least} of the ${source} to ${found}`);
    seen[source] = Math.max(version, seen[source] ?? 0);
  }

  async function documentAt(key) {
    const { bytes, etag } = await bucket.get(key);
    if (judged.get(key)?.etag === etag) return judged.get(key);

    const packed = bytes.slice(bytes.indexOf(0x0a) + 1);
    demand(!gunzipSync(packed).includes(btoa(SECRET_VALUE)), 4, `${key} has a Secret in plain text`);
    judged.set(key, { etag, digest: await digestOf(packed), decoded: await decodeSnapshot(packed, unsealingKey) });
    count(key === factsKey('prod') ? 'snapshot' : 'base');
    return judged.get(key);
  }

  return {
    onRestore() {
      stored = {};
      history = [];
      unreadBeforeRestore = unreadAt;
    },

    /** Resolves to the versions that the store has. */
    async store() {
      const bases = [await documentAt(factsBaseKey('prod', 0)), await documentAt(factsBaseKey('prod', 1))];
      const { decoded } = await documentAt(factsKey('prod'));
      const base = bases[decoded.base?.slot];
      demand(base?.digest === decoded.base?.digest, 3, 'the changes lack their base');

      const snapshot = base ? snapshotWithChanges(base.decoded, decoded) : decoded;
      const versions = versionsIn(snapshot);
      const isForbidden = snapshot.sender?.sources?.some(({ failure }) => failure === 'forbidden');
      demand(!(isForbidden && versions.param === ABSENT), 5, 'a list that lost its right counts as empty');

      if (versions.param === undefined) unreadAt = cluster.versions.param;
      for (const source of SOURCES) {
        const mayBeUnread = source === 'param' && cluster.absences.at(-1) >= (stored.param ?? 0);
        if (versions[source] === undefined) demand(mayBeUnread, 2, `the last state of the ${source} is gone`);
        else demandNewer(stored, source, versions[source], 'the store');
      }
      history.push({ ...versions, at: performance.now() });
      return versions;
    },

    /** Resolves to the version in the answer. Reviews overlap, so only those count that ended before this one began. */
    async review({ ask, seen }, name) {
      const least = name === 'param' && seen.param <= unreadBeforeRestore ? 0 : (seen[name] ?? 0);
      const due = history.findLast(({ at }) => at < performance.now() - BOUND_MS);
      const { allowed, status, patch, warnings = [] } = (await ask(name)) ?? {};
      if (warnings.some((text) => text.includes('could not read a newer snapshot'))) count('answer after a late read');
      if (warnings.some((text) => BY_OLD_SOURCE.test(text))) count('answer by an old source');
      if (warnings.some((text) => text.includes('its param is not in'))) count('old absence');

      if (!SOURCES.includes(name))
        return demand(!BY_OLD_SOURCE.test(status?.message), 5, `"${name}" is denied: ${status?.message}`);

      const found = /no params found/.test(status?.message) ? ABSENT : patch && JSON.parse(atob(patch))[0].value[name];
      if (found) demandNewer(seen, name, found, 'an instance', least);

      const isSilent = allowed && !warnings.some((text) => WARNS_OF_AGE.test(text) || text.includes('was not decided'));
      demand(!isSilent || found, 7, `"${name}" passed without its patch, and without a warning`);
      if (isSilent && history.includes(due))
        demand(
          !(Number(found) < Number(due[name])),
          7,
          `version ${found} of the ${name} counted in silence, not ${due[name]}`,
        );
      return found;
    },

    /** Both instances read the same store at the same speed. */
    async idleInstance(idle, fresh) {
      const [byIdle, byNew] = await Promise.all([this.review(idle, 'label'), this.review(fresh, 'label')]);
      if (byNew) count('comparison with a new instance');
      demand(
        !byNew || Number(byIdle) >= Number(byNew),
        8,
        `an idle instance has version ${byIdle}, and a new one ${byNew}`,
      );
    },

    async reserve({ ask }) {
      const { patch, warnings } = await ask('label');
      demand(!patch && /was not decided/.test(warnings), 6, `an old reserve has decided: ${warnings}`);
    },
  };
}

/** `undefined` for a source that the snapshot does not cover. */
function versionsIn({ namespaces, params, objects, rbac, changes, scope }) {
  const find = (section, list, name) =>
    selectWithChanges(list ?? [], changes?.get(section), (all) => all).find(({ metadata }) => metadata.name === name);
  const param = (kind, name, versionOf) => {
    const found = find(`params/v1/${kind}`, params.get(`v1/${kind}`), name);
    if (!scope.params.some((entry) => entry.kind === kind)) return undefined;
    return found ? versionOf(found) : ABSENT;
  };

  return {
    label: namespaces?.get('shop').metadata.labels.version,
    param: param('ConfigMap', 'rules', ({ data }) => data.version),
    secret: param('Secret', 'word', ({ metadata }) => metadata.labels.version),
    lookup: find('objects/0', objects?.[0], 'one')?.data.version,
    right: find('rbac/roles', rbac?.lists.get('roles'), 'user')?.rules[0].resourceNames[0],
  };
}
