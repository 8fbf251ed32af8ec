/** The built command and server give what a release recorded. Each command and server starts at the time of the recording. */
import { execFile, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import { request } from 'node:https';
import { createServer } from 'node:net';
import { join, resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import fastJsonPatch from 'fast-json-patch';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { parseDocument } from 'yaml';
import { LAST_RELEASE } from '../support/releases.ts';
import { NODE } from '../support/short-lived-node.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { SHIFTED_CLOCK, WARM_NODE } from '../support/warm-commands/request.ts';

/** Each command of these is replayed. The recording of 0.8.0 has the most kinds of stored data. */
const WHOLE_RECORDINGS = [LAST_RELEASE.version, '0.8.0'];
/** Of the other recordings, these commands are: they read the stored data of its format. */
const READS_STORE = /^(status|verify|history|report|why|inspect|sync --dry-run|check --(selector|all))\b/;

/**
 * A matcher. Objects may gain members; `<any>` must only be there; `{"<some>": […]}` is a list that may grow;
 * `{"<has>": […]}` is a string with these parts, and without those of `<lacks>`; `{"<json>": …}` is a string with that JSON;
 * `<string>`, `<number>` and `<boolean>` are any value of that type.
 */
export function kept(was) {
  if (was === '<any>') return expect.toSatisfy((now) => now !== undefined);
  if (['<string>', '<number>', '<boolean>'].includes(was)) return expect.toSatisfy((now) => `<${typeof now}>` === was);
  if (was === null || typeof was !== 'object') return was;
  if (Array.isArray(was)) return was.map(kept);
  if (was['<json>'])
    return expect.toSatisfy((now) =>
      kept({ json: was['<json>'] }).asymmetricMatch({ json: JSON.parse(now ?? 'null') }),
    );
  if (was['<has>']) {
    const isIn = (text) => (part) => String(text).includes(part);
    return expect.toSatisfy((now) => was['<has>'].every(isIn(now)) && !was['<lacks>']?.some(isIn(now)));
  }
  if (was['<some>']) return expect.arrayContaining(was['<some>'].map(kept));
  return expect.objectContaining(Object.fromEntries(Object.entries(was).map(([key, one]) => [key, kept(one)])));
}

/** The names of metrics, each with the names of its labels. */
function metricsIn(exposition) {
  const labels = {};
  for (const [, name, rest] of exposition.matchAll(/^(?:# TYPE )?(postern_\w+)(.*)/gm)) {
    labels[name] ??= {};
    for (const [, label] of rest.matchAll(/(\w+)="/g)) labels[name][label] = true;
  }
  return labels;
}

/** Later recordings list all webhooks that the API server called for a request: first their routes, then whole calls. */
function callsOf(sent) {
  if (sent.calls)
    return sent.calls.map(({ route, body }) => ({ name: sent.name, route, review: JSON.parse(body), status: 200 }));
  return sent.routes?.map((route) => ({ ...sent, route, status: 200 })) ?? sent;
}

/** Follows the changelog's step for a project that is to stay as it was before clusters failed closed by default. */
function withOldMode(project) {
  const settings = parseDocument(project);
  for (const path of [['prefilter'], ['mutateFirst'], ['clusterDefaults', 'failClosed']])
    if (!settings.hasIn(path)) settings.setIn(path, false);
  return settings.toString({ indentSeq: false, lineWidth: 0 });
}

/**
 * Declares the tests of a release. `afterWrites` says which recorded reviews are allowed after its recorded writes, twenty days later.
 * `prepare` gets the copy of the fixture, and returns how to adapt recorded text to this run. With `keepsUrl`, postern.yaml keeps
 * the recorded URL, and support/shifted-clock.mjs sends its calls to the port of this run. `more` declares further tests, which run after
 * the recorded writes. `afterInit` runs once the keys of this run exist. `adaptEnvironment` changes the variables of each process.
 * `correct` edits the recorded JSON of commands, by their lines, and their exit codes, where the changelog says that they were wrong.
 * With `keepsOldMode`, the project turns off each of `failClosed`, `prefilter` and `mutateFirst` that it has not set.
 */
export async function testRelease(
  release,
  afterWrites,
  {
    prepare = async () => (same) => same,
    keepsUrl = false,
    keepsOldMode = false,
    afterInit,
    more,
    correct,
    adaptEnvironment = (same) => same,
  } = {},
) {
  const folder = temporaryFolder('compat');
  const at = (name) => join(folder, name);
  const read = (name) => fs.readFileSync(at(name), 'utf8');
  fs.cpSync(new URL(`fixtures/${release}`, import.meta.url), folder, { recursive: true });
  const moved = await prepare(folder);
  const recorded = JSON.parse(moved(read('recorded.json')));
  correct?.(recorded.json, recorded.commands);
  const { written, reviews: requests } = JSON.parse(moved(read('reviews.json')));
  const reviews = requests.filter(({ isLater }) => !isLater).flatMap(callsOf);
  const recordedUrl = /^url: (.*)/m.exec(read('postern.yaml'))[1];
  const running = { port: 0, server: undefined, log: '' };

  const environment = (days = 0) =>
    adaptEnvironment({
      PATH: at('no-programs'),
      HOME: folder,
      AWS_EC2_METADATA_DISABLED: 'true',
      NODE_OPTIONS: SHIFTED_CLOCK,
      CLOCK_SHIFT_MS: String(Date.parse(written) + days * 86_400_000 - Date.now()),
      ...(keepsUrl && {
        PORT_MAP: `${new URL(recordedUrl).port}:${running.port}`,
        NODE_EXTRA_CA_CERTS: at('.postern/tls.crt'),
      }),
    });

  const node = (args, env = environment(), cwd = folder) =>
    new Promise((done) => {
      execFile(WARM_NODE, args, { cwd, env }, (error, out, err) => done({ code: error?.code ?? 0, out, err }));
    });

  // Only a comparison was recorded with a kubectl.
  const postern = (line, days = 0) =>
    node([resolve('dist/postern.mjs'), ...line.split(' ')], {
      ...environment(days),
      ...(line.includes('--compare') && { PATH: at('bin') }),
    });

  /** `code` is an exit code, or a list of those that are right. */
  async function command(line, code, ...parts) {
    const { out, err, ...ended } = await postern(line);
    expect([code].flat(), err + out).toContain(ended.code);
    for (const part of parts) expect(out).toContain(part);
    if (line in recorded.json)
      expect(line.endsWith('prometheus') ? metricsIn(out) : JSON.parse(out)).toEqual(kept(recorded.json[line]));
  }

  async function json(line, codes, days = 0) {
    const { code, out, err } = await postern(`${line} -o json`, days);
    expect(codes, err + out).toContain(code);
    return JSON.parse(out);
  }

  async function send(route, method, headers, body) {
    const options = { ca: read('.postern/tls.crt'), agent: false, method, headers };
    const [got] = await once(request(`https://127.0.0.1:${running.port}${route}`, options).end(body), 'response');
    const bytes = await buffer(got);
    return { status: got.statusCode, headers: got.headers, bytes, body: bytes.toString() };
  }

  function ask(route, body) {
    const headers = {
      'content-type': 'application/json',
      authorization: `Bearer ${read('.postern/status-token').trim()}`,
    };
    return body ? send(`${route}?timeout=30s`, 'POST', headers, JSON.stringify(body)) : send(route, 'GET', headers);
  }

  /** Whether a recorded review is allowed now, or the status of its refusal. */
  async function verdict(name) {
    // The validating webhook is called last.
    const { route, review } = reviews.findLast((one) => one.name === name);
    const { status, body } = await ask(route, review);
    return status === 200 ? JSON.parse(body).response.allowed : status;
  }

  async function serve(days, variables = {}) {
    if (running.server?.kill('SIGKILL')) await once(running.server, 'exit');
    const env = {
      POSTERN_STORE: 'store',
      POSTERN_HOST: '127.0.0.1',
      POSTERN_PORT: String(running.port),
      POSTERN_PUBLIC_KEYS: read('postern.yaml')
        .match(/ed25519:[\w-]{43}/g)
        .join(),
      POSTERN_CLUSTERS: ['prod', 'dev', 'edge', 'far', 'next']
        .filter((name) => reviews.some(({ route }) => route.includes(`/${name}/`)))
        .join(),
      POSTERN_TLS_CERT: '.postern/tls.crt',
      POSTERN_TLS_KEY: '.postern/tls.key',
      POSTERN_THREADS: '1',
      POSTERN_LOG_LEVEL: 'warn',
      POSTERN_LOG_SAMPLE: '0',
      POSTERN_STATUS_TOKENS: `sha256-${createHash('sha256').update(read('.postern/status-token').trim()).digest('hex')}`,
      ...environment(days),
      ...variables,
    };
    running.server = spawn(NODE, [resolve('dist/node/index.mjs')], { cwd: folder, env });
    running.server.stdout.on('data', (part) => {
      running.log += part;
    });
    await vi.waitFor(async () => expect((await ask('/readyz')).status).toBe(200), { timeout: 100_000, interval: 200 });
  }

  // A new project lends its certificate and its signing key, which is trusted beside the old one.
  beforeAll(async () => {
    const free = createServer().listen(0, '127.0.0.1');
    await once(free, 'listening');
    running.port = free.address().port;
    const url = `https://127.0.0.1:${running.port}`;
    await node([resolve('dist/postern.mjs'), 'init', 'new', '--url', url], { ...environment(), CLOCK_SHIFT_MS: '0' });
    fs.renameSync(at('new/.postern'), at('.postern'));
    const [key] = /ed25519:[\w-]{43}/.exec(read('new/postern.yaml'));
    const project = read('postern.yaml').replace(/^url: .*/m, `url: ${keepsUrl ? recordedUrl : url}`);
    fs.writeFileSync(at('postern.yaml'), project.replace('publicKeys:\n', `publicKeys:\n- ${key}\n`));
    if (keepsOldMode) fs.writeFileSync(at('postern.yaml'), withOldMode(read('postern.yaml')));
    await afterInit?.({ at, read });
    await once(free.close(), 'close');
    await serve(0);
  }, 120_000);

  afterAll(() => {
    running.server?.kill('SIGKILL');
  });

  // The log is that of the reviews, and the last tests write to the store.
  describe(release, { shuffle: false }, () => {
    async function replay({ route, review, status, answer }) {
      const got = await ask(route, review);
      expect(got.status).toBe(status);
      if (!answer) return;
      const effect = ({ response: { patch = btoa('[]'), warnings = [], ...rest } }) => [
        { ...rest, warnings },
        fastJsonPatch.applyPatch(structuredClone(review.request.object), JSON.parse(moved(atob(patch)))).newDocument,
      ];
      const [response, object] = effect(answer);
      // A probe's report may gain fields, and each field is a warning.
      if (String(response.warnings[0]).startsWith('postern probe: '))
        response.warnings = { '<some>': response.warnings };
      expect(effect(JSON.parse(got.body))).toEqual([kept(response), object]);
    }

    it.each(reviews.filter(({ waits }) => !waits))('review: $name', replay);

    const waiting = reviews.filter(({ waits }) => waits);
    if (waiting.length > 0) it('reviews that wait for a newer snapshot', () => Promise.all(waiting.map(replay)));

    it('/status, /metrics and the log keep their fields', async () => {
      expect(JSON.parse((await ask('/status')).body)).toEqual(kept(recorded.json['/status']));
      expect(metricsIn((await ask('/metrics')).body)).toEqual(kept(recorded.json['/metrics']));
      const denial = () => JSON.parse(running.log.split('\n').find((line) => line.includes('"denied"')));
      // Since 0.8.0, the recordings have the lines of single reviews instead, which `testLogLines` compares.
      const recordedDenial = recorded.json.log ?? recorded.json['log: review'];
      if (recordedDenial) await expect.poll(denial, { timeout: 10_000 }).toEqual(kept(recordedDenial));
    });

    const isWhole = WHOLE_RECORDINGS.includes(release);
    it.each(recorded.commands.filter(([line]) => isWhole || READS_STORE.test(line)))('%s', command);

    it('its URLs follow a promotion, a rollback and the end of an exception', async () => {
      for (const write of recorded.writes ?? []) await command(...write);
      await serve(20);
      for (const [name, allowed] of Object.entries(afterWrites)) expect(await verdict(name), name).toBe(allowed);
    });

    more?.({
      version: release,
      postern,
      node,
      environment,
      read,
      at,
      serve,
      send,
      verdict,
      json,
      expectRecorded: (name, now) => expect(now).toEqual(kept(recorded.json[name])),
      recorded,
      log: () => running.log,
    });

    it('a changed document is refused', async () => {
      fs.writeFileSync(
        at('store/clusters/prod.json'),
        read('store/clusters/prod.json').replace(/self-managed|eks/, 'gke'),
      );
      await command('verify', 1);
    });
  });
}
