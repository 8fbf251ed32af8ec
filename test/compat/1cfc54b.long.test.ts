/**
 * Store format 7: `prod` is a joined, managed cluster with split webhooks, carried access checks and a narrowed snapshot.
 * The fixture also has a list of exceptions, and a project for each cloud.
 */

import fs from 'node:fs';
import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { expectNames, expectTerraform, textOf } from './kept-names.ts';
import { kept, testRelease } from './recorded-release.ts';

const FIXTURE = 'test/compat/fixtures/1cfc54b';
const { written, publicKey, postponed, reviews } = JSON.parse(fs.readFileSync(`${FIXTURE}/reviews.json`, 'utf8'));
const DAY_MS = 86_400_000;

/** A request can take several calls, one for each webhook that the API server called. */
const CALLS = reviews.flatMap(({ name, calls }) => calls.map((call) => ({ name, ...call })));

/** The commands that only read were recorded without a signing key. With a new one, a plan would publish again. */
const KEY = '.postern/signing-key.pem';
const afterInit = ({ at }) => fs.renameSync(at(KEY), at('kept-key.pem'));

function expectAnswer({ name, answer }, status, text) {
  expect(status, name).toBe(200);
  const { response, ...review } = JSON.parse(text);
  const { patch, warnings = [] } = response;

  expect({ ...review, response: { ...response, patch: patch && atob(patch) } }, name).toEqual(kept(answer));
  expect(patch !== undefined, name).toBe('patch' in answer.response);
  if (answer.response.allowed) expect(warnings.length > 0, name).toBe('warnings' in answer.response);
}

function more({ postern, node, environment, json, read, at, serve, send, expectRecorded, recorded }) {
  const HEADERS = { 'content-type': 'application/json' };
  const call = ({ route, body }) => send(`${route}?timeout=30s`, 'POST', HEADERS, body);
  const isAllowed = async (name) => {
    const replies = await Promise.all(CALLS.filter((one) => one.name === name).map(call));
    return replies.every(({ body }) => JSON.parse(body).response.allowed);
  };

  /** The answers of the built function for Lambda or Workers, in a process that starts at `time`. */
  async function onPlatform(platform, time, calls) {
    fs.writeFileSync(at('calls.json'), JSON.stringify(calls));
    const env = {
      ...environment((Date.parse(time) - Date.parse(written)) / DAY_MS),
      POSTERN_PUBLIC_KEYS: publicKey,
      POSTERN_LOG_LEVEL: 'error',
      POSTERN_CLUSTERS: 'prod',
    };
    const { code, out, err } = await node(
      ['hosts.mjs', platform, resolve(`dist/${platform}/index.mjs`), 'calls.json'],
      env,
    );
    expect(code, err).toBe(0);
    return JSON.parse(out.trim().split('\n').at(-1));
  }
  const posted = ({ route, body }) => ({
    method: 'POST',
    path: `${route}?timeout=20s`,
    headers: HEADERS,
    body: Buffer.from(body).toString('base64'),
  });

  it('the Node server gives the recorded answers', async () => {
    await serve(0);
    const replies = await Promise.all(CALLS.map(call));

    for (const [index, { status, body }] of replies.entries()) expectAnswer(CALLS[index], status, body);
  });

  it.each(['lambda', 'worker'])('the %s gives the recorded answers', async (platform) => {
    const replies = await onPlatform(platform, written, CALLS.map(posted));

    for (const [index, one] of CALLS.entries()) expectAnswer(one, replies[index].status, replies[index].text);
  });

  it('Lambda denies the repetition of a call that has an old wait marker', async () => {
    const repeated = CALLS.findLast(({ name }) => name === postponed.name);
    const later = new Date(Date.parse(postponed.time) + 1000).toISOString();

    const [{ status, text }] = await onPlatform('lambda', later, [posted(repeated)]);

    expectAnswer(repeated, status, text);
  });

  it('the requests of its sender get their answers', async () => {
    const requests = JSON.parse(read('requests.json'));
    const headers = { 'postern-store': expect.any(String), etag: expect.stringMatching(/^"[A-Za-z\d+/=]*"$/) };

    expect(await onPlatform('lambda', requests[0].time, requests)).toMatchObject(
      requests.map(({ status }) => ({ status, isStored: true, headers })),
    );
  });

  it('the library for Workers keeps its results', async () => {
    const { code, out, err } = await node(['--conditions=workerd', 'program.mjs']);

    expect(code, err).toBe(0);
    expectRecorded('library for Workers', JSON.parse(out.trim().split('\n').at(-1)));
  });

  it.each(Object.entries(recorded.projects))(
    'its project for %s keeps its settings, its names and an edit, and a new one has the same names',
    async (name, { flags, edited, names }) => {
      const [folder, edit] = [`projects/${name}`, '# An edit of the user.\n'];
      const before = read(`${folder}/postern.yaml`);
      fs.appendFileSync(at(`${folder}/${edited}`), edit);

      const clouds = {
        AWS_REGION: 'eu-west-1',
        CLOUDSDK_CORE_PROJECT: 'example-project',
        CLOUDSDK_RUN_REGION: 'europe-west1',
      };
      const init = [resolve('dist/postern.mjs'), 'init', `new-${name}`, '--gitops', ...flags.split(' ')];
      expect(await node(init, { ...environment(), ...clouds })).toMatchObject({ code: 0 });
      expect(await postern(`init --upgrade ${folder}`)).toMatchObject({ code: 0 });

      expect(read(`${folder}/postern.yaml`)).toBe(before);
      for (const part of [edit, /ed25519:\S+/.exec(before)[0]]) expect(read(`${folder}/${edited}`)).toContain(part);
      for (const project of [folder, `new-${name}`])
        for (const [place, words] of Object.entries(names)) expectNames(at(`${project}/${place}`), words);
    },
  );

  it('the manual, the schemas, the chart and the Terraform module keep their names', () => {
    expectNames('docs', recorded.documented);
    for (const [file, fields] of Object.entries(recorded.schemas))
      expectNames(
        file,
        fields.map((field) => `"${field}"`),
      );
    expectNames(
      'deploy/chart/templates',
      recorded.chart.map((name) => `Values.${name}`),
    );
    expectTerraform(recorded, expectRecorded);
  });

  it('`sync --refresh` has nothing to do until an item of the list has ended', async () => {
    const line = 'sync --refresh --dry-run --allow-stale';

    expect(await postern(line)).toMatchObject({ code: 0, out: '' });
    expect((await postern(line, 20)).out).toContain('prod');
  });

  it('a sync takes the cluster as its own', async () => {
    fs.renameSync(at('kept-key.pem'), at(KEY));

    expectRecorded('sync', await json('sync --allow-stale --allow-deletion', [0]));

    expectNames(at('postern-clusters/prod'), ['POSTERN_TOKEN', 'postern-object-violates-a-policy']);
  });

  it('a rollback brings back the shorter list', async () => {
    expectRecorded('rollback', await json('rollback --to=1 --deployed', [0]));
    await serve(0);

    const names = ['list: own namespace', 'list: shared namespace', 'access: lacks the right', 'access: has the right'];
    expect(await Promise.all(names.map(isAllowed))).toEqual([false, true, false, true]);
  });

  it('a policy that reads an annotation which the snapshot has left out is not enforced by that snapshot', async () => {
    const wider = read('policies/own.yaml').replace(
      "['example.com/frozen'].orValue('') != 'true'",
      "['example.com/other'].orValue('') != 'unread'",
    );
    fs.writeFileSync(at('policies/own.yaml'), wider);

    expectRecorded('wider sync', await json('sync --allow-stale --republish', [0]));
    await serve(0);
    expect(await isAllowed('narrowed: kept annotation')).toBe(false);
  });

  it('`suspend` opens the split webhooks', async () => {
    const before = textOf(at('postern-clusters/prod/webhooks.yaml'));

    expectRecorded('suspend', await json('suspend prod', [0]));
    expect(textOf(at('postern-clusters/prod/webhooks.yaml'))).not.toBe(before);
  });
}

await testRelease(
  '1cfc54b',
  { 'list: own end': false, 'list: shared namespace': true },
  { keepsUrl: true, afterInit, more },
);
