/**
 * Store format 7: `prod` is a joined, managed cluster with split webhooks, carried access checks and a narrowed snapshot.
 * The fixture also has a list of exceptions, and a project for each cloud.
 */

import fs from 'node:fs';
import { expect, it } from 'vitest';
import { RUNS_ALL } from '../support/runs-all.ts';
import { expectNames, textOf } from './kept-names.ts';
import {
  afterInit,
  expectAnswer,
  HEADERS,
  KEY,
  onPlatform,
  platformsFor,
  posted,
  testProjectUpgrades,
} from './recorded-fleet.ts';
import { testRelease } from './recorded-release.ts';

const FIXTURE = 'test/compat/fixtures/0.6.0';
const { written, postponed, reviews } = JSON.parse(fs.readFileSync(`${FIXTURE}/reviews.json`, 'utf8'));

/** A request can take several calls, one for each webhook that the API server called. */
const CALLS = reviews.flatMap(({ name, calls }) => calls.map((call) => ({ name, ...call })));

function more(release) {
  const { postern, json, read, at, serve, send, expectRecorded } = release;
  const call = ({ route, body }) => send(`${route}?timeout=30s`, 'POST', HEADERS, body);
  const isAllowed = async (name) => {
    const replies = await Promise.all(CALLS.filter((one) => one.name === name).map(call));
    return replies.every(({ body }) => JSON.parse(body).response.allowed);
  };

  it('the Node server gives the recorded answers', async () => {
    await serve(0);
    const replies = await Promise.all(CALLS.map(call));

    for (const [index, { status, body }] of replies.entries()) expectAnswer(CALLS[index], status, body);
  });

  it.each(platformsFor(release.version))('the %s gives the recorded answers', async (platform) => {
    const replies = await onPlatform(release, platform, written, CALLS.map(posted));

    for (const [index, one] of CALLS.entries()) expectAnswer(one, replies[index].status, replies[index].text);
  });

  it('Lambda denies the repetition of a call that has an old wait marker', async () => {
    const repeated = CALLS.findLast(({ name }) => name === postponed.name);
    const later = new Date(Date.parse(postponed.time) + 1000).toISOString();

    const [{ status, text }] = await onPlatform(release, 'lambda', later, [posted(repeated)]);

    expectAnswer(repeated, status, text);
  });

  // Later recordings have such projects too.
  if (RUNS_ALL) testProjectUpgrades(release);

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
  '0.6.0',
  { 'list: own end': false, 'list: shared namespace': true },
  { keepsUrl: true, keepsOldMode: true, afterInit, more },
);
