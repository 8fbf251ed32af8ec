/** What the recordings since 0.6.0 share. `release` is what `testRelease` gives to `more`. */
import fs from 'node:fs';
import { dirname, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { LAST_RELEASE } from '../support/releases.ts';
import { RUNS_ALL } from '../support/runs-all.ts';
import { kept } from './recorded-release.ts';

export const DAY_MS = 86_400_000;
export const HEADERS = { 'content-type': 'application/json' };

/** The commands that only read were recorded without a signing key. With a new one, a plan would publish again. */
export const KEY = '.postern/signing-key.pem';
export const afterInit = ({ at }) => fs.renameSync(at(KEY), at('kept-key.pem'));

export function expectAnswer({ name, answer }, status, text) {
  expect(status, name).toBe(200);
  const { response, ...review } = JSON.parse(text);
  const { patch, warnings = [] } = response;

  expect({ ...review, response: { ...response, patch: patch && atob(patch) } }, name).toEqual(kept(answer));
  expect(patch !== undefined, name).toBe('patch' in answer.response);
  if (answer.response.allowed) expect(warnings.length > 0, name).toBe('warnings' in answer.response);
}

/** The answers of the built function for Lambda or Workers, in a process that starts at `time`. */
export async function onPlatform({ node, environment, read, at }, platform, time, calls, project = '.') {
  const { written, publicKey } = JSON.parse(read('reviews.json'));
  fs.writeFileSync(at('calls.json'), JSON.stringify(calls));
  const env = {
    ...environment((Date.parse(time) - Date.parse(written)) / DAY_MS),
    POSTERN_PUBLIC_KEYS: publicKey,
    POSTERN_LOG_LEVEL: 'error',
    POSTERN_CLUSTERS: [...new Set(calls.flatMap(({ path }) => /(?<=^\/v1\/\w+\/)\w+/.exec(path) ?? []))].join(),
  };
  const { code, out, err } = await node(
    [at('hosts.mjs'), platform, resolve(`dist/${platform}/index.mjs`), at('calls.json')],
    env,
    at(project),
  );
  expect(code, err).toBe(0);
  return JSON.parse(out.trim().split('\n').at(-1));
}

export const posted = ({ route, body }) => ({
  method: 'POST',
  path: `${route}?timeout=20s`,
  headers: HEADERS,
  body: Buffer.from(body).toString('base64'),
});

export const callsOf = (reviews) => reviews.flatMap(({ name, calls }) => calls.map((call) => ({ name, ...call })));

/**
 * Lambda and the Worker read stored documents with the code of the Node server. So in the short form, they repeat only
 * the answers of the last release.
 */
export const platformsFor = (version) => (RUNS_ALL || version === LAST_RELEASE.version ? ['lambda', 'worker'] : []);

/** Declares a test for each state of the store: `{ project, time, calls }`. The Node server then runs with the last one. */
export function testAnswers(release, states) {
  const { read, serve, send } = release;
  const call = ({ route, body }) => send(`${route}?timeout=30s`, 'POST', HEADERS, body);

  it.each(states)('each function gives the recorded answers from $project/store', async ({ project, time, calls }) => {
    const days = (Date.parse(time) - Date.parse(JSON.parse(read('reviews.json')).written)) / DAY_MS;
    await serve(days, { POSTERN_STORE: `${project}/store`, POSTERN_LOG_LEVEL: 'info' });
    for (const [index, { status, body }] of (await Promise.all(calls.map(call))).entries())
      expectAnswer(calls[index], status, body);

    for (const platform of platformsFor(release.version)) {
      const replies = await onPlatform(release, platform, time, calls.map(posted), project);
      for (const [index, sent] of calls.entries()) expectAnswer(sent, replies[index].status, replies[index].text);
    }
  });
}

/** Declares a test for each recorded line of the log. `testAnswers` must have sent those reviews. */
export function testLogLines({ recorded, log }) {
  const lines = Object.entries(recorded.json).filter(([name, line]) => name.startsWith('log of ') && line.uid);
  const logged = (uid) =>
    log()
      .split('\n')
      .filter((line) => line.includes(uid))
      .map((line) => JSON.parse(line));

  it.each(lines)('the %s keeps its fields', (_, line) =>
    expect.poll(() => logged(line.uid), { timeout: 10_000 }).toContainEqual(kept(line)),
  );
}

/** Declares a test for each command that was recorded some seconds after the others. */
export function testLaterCommands({ recorded, postern, expectRecorded }) {
  it.each(recorded.laterCommands)('days later: %s', async (line, codes, seconds) => {
    const { code, out, err } = await postern(line, (seconds * 1000) / DAY_MS);

    expect([codes].flat(), err + out).toContain(code);
    expectRecorded(line, JSON.parse(out));
  });
}

/** Completes a project that the fixture has only in part with the main project's files, except its records. */
export function completeProject({ at }, project) {
  const options = { recursive: true, force: false, filter: (path) => !path.endsWith('violations') };
  for (const name of ['postern.yaml', '.postern', 'store', 'fleet', 'policies', 'postern-clusters'])
    fs.cpSync(at(name), at(`${project}/${name}`), options);
}

/** Puts the documents that the release's Pods have uploaded into the store of a project. */
export function storeUploads({ at, read }, project = '.') {
  for (const { path, body } of JSON.parse(read('requests.json')).filter(({ method }) => method === 'PUT')) {
    const file = at(path.replace(/^\/v1\/store\/\w+/, `${project}/store`));
    fs.mkdirSync(dirname(file), { recursive: true });
    fs.writeFileSync(file, Buffer.from(body, 'base64'));
  }
}

/** Declares a test for each frozen project. It leaves the project upgraded. */
export function testProjectUpgrades({ postern, read, at, recorded }) {
  it.each(Object.entries(recorded.projects))(
    'its project for %s keeps its settings and an edit',
    async (name, { edited }) => {
      const [folder, edit] = [`projects/${name}`, '# An edit of the user.\n'];
      const before = read(`${folder}/postern.yaml`);
      fs.appendFileSync(at(`${folder}/${edited}`), edit);

      expect(await postern(`init --upgrade ${folder}`)).toMatchObject({ code: 0 });

      expect(read(`${folder}/postern.yaml`)).toBe(before);
      for (const part of [edit, /ed25519:\S+/.exec(before)[0]]) expect(read(`${folder}/${edited}`)).toContain(part);
    },
  );
}
