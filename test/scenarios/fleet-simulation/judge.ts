/** Follows the writes to the store, and says what is wrong. A view is `{commit, labels}`: what one cluster sees of a revision. */
import { deepStrictEqual as equal, ok } from 'node:assert';
import { REQUESTS } from '../../fleet/operations/model-steps.ts';
import { NAMES } from './commits.ts';
import { applies, expected, nativeDenials, PHASES, resultOf } from './oracle.ts';
import { REFRESH_MS } from './site.ts';

const ALL = [...REQUESTS.keys()];

export function createJudge(site, scheduler, random, commits, isSkewed, count, suspensions) {
  const history = { stable: [], slow: [] };
  /** `joined`: its channel and its labels then. `past`: all views that it should have run. `possible`: those since it was last settled. */
  const models = Object.fromEntries(NAMES.map((name) => [name, { joined: undefined, past: [], possible: [] }]));
  const times = { changed: 0, mayMixUntil: 0 };
  let newestCommit = 0;
  let rolledBack = [];

  const sideOf = ({ digest, labels }) => ({ commit: commits.find(({ bundle }) => bundle.digest === digest), labels });
  function viewIn({ stable, candidate, canaries = [] }, name) {
    const { commit, labels } = canaries.includes(name) ? candidate : stable;
    return { commit, labels: labels.find(({ cluster }) => cluster === name)?.labels ?? models[name].joined.labels };
  }
  const wanted = (name) => viewIn(history[models[name].joined.channel].at(-1), name);
  const configurationsOf = (name, phase) =>
    ['0-postern', 'postern']
      .map((own) =>
        site.clusters[name].objects.get(`${phase[0].toUpperCase()}${phase.slice(1)}WebhookConfiguration ${own}`),
      )
      .filter((configuration) => configuration?.webhooks?.length);
  const webhooksOf = (name, phase) =>
    configurationsOf(name, phase)
      .flatMap(({ webhooks }) => webhooks)
      .filter((webhook) => !webhook.name.startsWith('probe'));
  const entriesOf = (name) => PHASES.flatMap((phase) => webhooksOf(name, phase));
  const isSuspended = (entries) => entries.some(({ rules }) => rules[0].resources[0] === 'suspended');
  const outside = (excluded) => ALL.filter((at) => !excluded.includes(REQUESTS[at].metadata.namespace));

  async function seen(name, phase, at) {
    // Bound: instances switch together only if clocks agree, and revisions are a refresh period apart.
    site.instance = isSkewed || scheduler.time <= times.mayMixUntil ? random.int(2) : undefined;
    count(site.instance === undefined ? 'requests to either instance' : 'requests to one instance');
    return resultOf(await site.clusters[name].review(REQUESTS[at], [phase]));
  }

  /** The requests that the rule is about: none if the phase is suspended, or if its retired routing has lost its own revision. */
  async function judged(name, phase) {
    const entries = webhooksOf(name, phase);
    if (entries.length === 0) return outside(['b']);
    if (isSuspended(entries)) return [];
    // Bound: halfway through a switch of the order, both configurations mutate, each by its own revision.
    if (configurationsOf(name, phase).length > 1) return [];
    const [, id] = /routing-(\w+)/.exec(entries[0].clientConfig.url);
    const { routings, channel } = await site.read(`clusters/${name}.json`);
    if (!routings.some(({ routing }) => routing === id)) {
      count('retired');
      times.mayMixUntil = scheduler.time + REFRESH_MS;
      const { pin } = await site.read(`retired/${name}/${id}.json`);
      const hasFacts = !pin.facts || routings.some(({ facts }) => JSON.stringify(facts) === JSON.stringify(pin.facts));
      if (!hasFacts || (await site.read(`channels/${channel}.json`)).withdrawn?.includes(pin.digest))
        models[name].isBeyondRule = true;
    }
    return models[name].isBeyondRule ? [] : outside(entries[0].namespaceSelector.matchExpressions[0].values);
  }

  /** A policy is off only while a suspension says so. Around its start and its end, both results are right. */
  function possibleResults(name, view, phase) {
    const resultsWith = (suspended) => {
      view[`${phase} ${suspended}`] ??= expected(name, { ...view, suspended }, phase);
      return view[`${phase} ${suspended}`];
    };
    return Promise.all(suspensions.possibleIn(name).map(resultsWith));
  }

  async function fitting(name, phase, views, requests) {
    const results = [];
    for (const at of requests) results.push(await seen(name, phase, at));
    const fits = [];
    for (const view of views) {
      const possible = await possibleResults(name, view, phase);
      if (requests.every((at, index) => possible.some((all) => all[at] === results[index]))) fits.push(view);
    }
    const [last] = await possibleResults(name, views.at(-1), phase);
    const wrong = requests.findIndex((at, index) => last[at] !== results[index]);
    return Object.assign(fits, {
      why: `${name}, ${phase}, ${JSON.stringify(REQUESTS[requests[wrong]])} is "${results[wrong]}", not "${last[requests[wrong]]}"`,
    });
  }

  function checkOrder(claim, name, { mutateFirst }) {
    const model = models[name];
    for (const { metadata } of configurationsOf(name, 'mutating')) {
      equal(metadata.name, mutateFirst ? '0-postern' : 'postern', `${claim}, but ${name} mutates in ${metadata.name}`);
      if (model.mutatesIn && model.mutatesIn !== metadata.name) count(`switched to ${metadata.name}`);
      model.mutatesIn = metadata.name;
    }
  }

  function noteRevision(actor, channel, written) {
    const revisions = history[channel];
    const before = revisions.at(-1);
    const { candidate, reason } = written;
    const next =
      actor.kind === 'rollback'
        ? { stable: revisions[Number(/\d+/.exec(reason)) - 1].stable }
        : { stable: sideOf(written), candidate: candidate && sideOf(candidate), canaries: candidate?.clusters };
    revisions.push({ ...next, actor });
    if (actor.kind === 'rollback') for (const name of NAMES) judge.allowPast(name);
    if (actor.kind === 'rollback' && channel === 'stable') rolledBack.push(before.stable.commit);
    else if (actor.kind === 'sync' && channel === 'stable' && before) {
      const { commit } = next.candidate ?? next.stable;
      ok(
        actor.flags.republishes || commit === before.stable.commit || !rolledBack.includes(commit),
        'a sync undid a rollback',
      );
      if (actor.flags.republishes || !actor.flags.selector) rolledBack = [];
    }
    // What was published on purpose since makes another question of it.
    if (channel === 'stable' && actor.kind !== 'rollback' && before?.stable.commit !== next.stable.commit)
      rolledBack = [];
  }

  const judge = {
    wanted,
    history,
    channelOf: (name) => models[name].joined.channel,
    /** After a rollback, or other webhooks, a cluster can get what it ran long ago. */
    allowPast(name) {
      models[name].possible = [...models[name].past];
    },

    async afterWrite(actor) {
      for (const channel of ['stable', 'slow']) {
        const written = await site.read(`channels/${channel}.json`);
        if (written?.revision > history[channel].length) noteRevision(actor, channel, written);
      }
      let isChanged = false;
      for (const [name, model] of Object.entries(models)) {
        const { channel } = (await site.read(`clusters/${name}.json`)) ?? {};
        if (!channel) continue;
        const isJoining = channel !== model.joined?.channel;
        if (isJoining) model.joined = { channel, labels: actor.commit.clusters[name].labels };
        const [view, last] = [wanted(name), model.past.at(-1)];
        if (view.commit === last?.commit && JSON.stringify(view.labels) === JSON.stringify(last.labels)) continue;
        isChanged = true;
        // One sync can give a channel a new binding, and then move the cluster to another channel. That is not a loss.
        if (model.change?.actor !== actor) model.change = { actor, before: last };
        const { before } = model.change;
        model.past.push(view);
        model.possible.push(view);
        // A stalled write can bring the pins of an earlier revision of the new channel.
        if (isJoining && actor.stalledUntil)
          for (const views of [model.past, model.possible])
            views.unshift(...history[channel].map((one) => viewIn(one, name)));
        const isGuarded =
          before && actor.kind !== 'rollback' && !actor.flags.allowAnyLoss && !(isJoining && actor.stalledUntil);
        const isLost = (one, index) =>
          index < 3 &&
          one.action === 'Deny' &&
          applies(one, before.labels) &&
          view.commit.policies[index].isBound &&
          !applies(view.commit.policies[index], view.labels);
        ok(!isGuarded || !before.commit.policies.some(isLost), `${name} lost a Deny binding without --allow-any-loss`);
      }
      if (!isChanged) return;
      if (actor.stalledUntil || scheduler.time - times.changed <= REFRESH_MS)
        times.mayMixUntil = scheduler.time + 2 * REFRESH_MS;
      times.changed = scheduler.time;
    },

    /** Called when a sync has ended well. */
    synced({ commit }) {
      ok(commit.number >= newestCommit, 'an old checkout undid newer work');
      newestCommit = commit.number;
    },

    /** The rule of docs/operate/rollouts.md, for some requests at this moment. */
    async sample(length) {
      for (let left = length; left > 0; left--) {
        const [name, phase, at] = [random.pick(NAMES), random.pick(PHASES), random.pick(ALL)];
        if (!(await judged(name, phase)).includes(at)) continue;
        const fits = await fitting(name, phase, models[name].possible, [at]);
        ok(fits.length > 0, `no revision decides so: ${fits.why}`);
      }
    },

    /** The rule when all is quiet: one view explains all requests of a phase. */
    async settle(name) {
      const model = models[name];
      const kept = new Set();
      model.isBeyondRule = false;
      for (const phase of PHASES) {
        const fits = await fitting(name, phase, model.possible, await judged(name, phase));
        ok(fits.length > 0, `no revision decides so: ${fits.why}`);
        for (const view of fits) kept.add(view);
      }
      model.possible = model.possible.filter((view) => kept.has(view) || view === model.past.at(-1));
    },

    /** With `settings`, also the excluded namespaces, the fail mode and the native copies. */
    async enforces(claim, name, view, settings) {
      const requests = settings && outside(settings.excludedNamespaces);
      for (const phase of PHASES) {
        const fits = await fitting(name, phase, [{ ...view }], requests ?? (await judged(name, phase)));
        ok(fits.length > 0, `${claim}, but ${fits.why}`);
      }
      count(claim);
      if (!settings) return;
      checkOrder(claim, name, settings);
      // A policy with a look-up has no native copy.
      const native = await expected(
        name,
        view,
        'validating',
        ({ isNative, param, bad }) => isNative && (param || !bad.includes('resource.')),
      );
      equal(
        await nativeDenials(site.clusters[name]),
        ALL.map((at) => requests.includes(at) && native[at] === 'denied'),
        `${claim}, but the native copies of ${name} differ`,
      );
      if (!settings.failClosed && !settings.prefilter)
        ok(!judge.failsClosed(name), `${claim}, but ${name} fails closed`);
    },

    failsClosed: (name) => entriesOf(name).some(({ failurePolicy }) => failurePolicy === 'Fail'),
    isSuspended: (name) => isSuspended(entriesOf(name)),

    async admitsAll(name) {
      for (const sent of REQUESTS)
        ok((await site.clusters[name].create(sent)).allowed, `${name} is suspended, and refuses`);
      ok(!(await nativeDenials(site.clusters[name])).includes(true), `${name} is suspended, and denies natively`);
    },
  };
  return judge;
}
