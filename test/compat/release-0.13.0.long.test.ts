/**
 * What 0.13.0 added to store format 10: the note of a bundle that was published as a file, the mark of hand-written
 * webhooks, the keys at `/formats`, and the library's `operation`.
 */
import fs from 'node:fs';
import { expect, it } from 'vitest';
import { afterInit, callsOf, KEY, testAnswers } from './recorded-fleet.ts';
import { testRelease } from './recorded-release.ts';

const { written, reviews, publicKey } = JSON.parse(fs.readFileSync('test/compat/fixtures/0.13.0/reviews.json', 'utf8'));

function more(release) {
  testAnswers(release, [{ project: '.', time: written, calls: callsOf(reviews) }]);

  it('`/formats` keeps its fields', async () => {
    release.expectRecorded('/formats', JSON.parse((await release.send('/formats', 'GET', {})).body));
  });

  it('its documents can be signed again, after which nothing needs its key', async () => {
    const neededFor = async () => (await release.json('keys', [0])).keys.find(({ key }) => key === publicKey).documents;
    fs.renameSync(release.at('kept-key.pem'), release.at(KEY));
    expect(await neededFor()).toContain('channels/next.json');

    expect(await release.postern('keys resign')).toMatchObject({ code: 0 });
    expect(await neededFor()).toEqual([]);
  });
}

await testRelease('0.13.0', { 'a violator': false, compliant: true }, { keepsUrl: true, afterInit, more });
