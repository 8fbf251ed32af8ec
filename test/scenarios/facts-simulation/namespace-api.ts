/** The namespaces of the simulation behind an API that a real mirror can list and watch. It needs faked timers. */
import { PassThrough } from 'node:stream';
import { ClusterError } from '#cluster-client';

const DISCOVERY = { kind: 'APIResourceList', resources: [{ name: 'namespaces', namespaced: false, verbs: ['list'] }] };

/** The result records what has changed since its last call, and resolves to all events so far. */
export function namespaceHistory(prod) {
  const events = [];
  let known = new Map();

  return async () => {
    const listed = await prod.client.list({ resource: 'namespaces' });
    const present = new Map(listed.map((object) => [object.metadata.name, JSON.stringify(object)]));
    const record = (type, text) => {
      const object = JSON.parse(text);
      object.metadata.resourceVersion = String(events.length + 1);
      events.push({ type, object });
    };

    for (const [name, text] of present) if (known.get(name) !== text) record('MODIFIED', text);
    for (const [name, text] of known) if (!present.has(name)) record('DELETED', text);
    known = present;
    return { events, listed };
  };
}

/** While `sender.network` is `backlog`, its watches get no event, and still end on time. */
export function namespaceApi(cluster, history, sender) {
  const watches = new Set();
  const respond = (statusCode) => Object.assign(new PassThrough(), { statusCode, headers: {} });
  const reply = (body, statusCode = 200) => respond(statusCode).end(JSON.stringify(body));

  async function deliverEvents() {
    const { events } = await history();
    if (sender.network !== 'up') return;

    for (const watch of watches)
      for (; watch.sent < events.length; watch.sent++) watch.response.write(`${JSON.stringify(events[watch.sent])}\n`);
  }

  async function openWatch(query, { signal, timeoutMs }) {
    const response = respond(200).on('error', () => undefined);
    const watch = { response, sent: Number(query.get('resourceVersion')) };
    const cut = () => watches.delete(watch) && response.destroy(new Error('cut'));
    watches.add(watch);
    signal.addEventListener('abort', cut);
    response.on('close', () => [watches.delete(watch), signal.removeEventListener('abort', cut)]);

    setTimeout(cut, timeoutMs);
    setTimeout(() => {
      if (sender.network === 'down') cut();
      else if (sender.network !== 'stalled' && watches.delete(watch)) response.end();
    }, 1000 * query.get('timeoutSeconds'));

    await deliverEvents();
    return response;
  }

  async function api(path, options = {}) {
    const { pathname, searchParams } = new URL(path, 'https://api.test');
    if (sender.network === 'stalled') await new Promise((resolve) => setTimeout(resolve, options.timeoutMs ?? 60_000));
    if (['down', 'stalled'].includes(sender.network)) throw new ClusterError('other', 'connection refused');

    if (pathname === '/api/v1') return reply(DISCOVERY);
    if (cluster.failing.has('namespaces')) return reply({ message: 'conversion webhook failed' }, 500);
    if (searchParams.has('watch')) return openWatch(searchParams, options);

    const { events, listed } = await history();
    return reply({
      apiVersion: 'v1',
      kind: 'NamespaceList',
      metadata: { resourceVersion: String(events.length) },
      items: listed,
    });
  }

  return { api, deliverEvents };
}
