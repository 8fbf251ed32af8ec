/**
 * What 0.11.0 added to store format 10: an exception for one of postern's own objects, calls at hand-written URLs, CSV
 * for Excel, and the library's parsed reviews and patches.
 */
import fs from 'node:fs';
import { expect, it } from 'vitest';
import { afterInit, callsOf, KEY, testAnswers } from './recorded-fleet.ts';
import { testRelease } from './recorded-release.ts';

const { written, reviews } = JSON.parse(fs.readFileSync('test/compat/fixtures/0.11.0/reviews.json', 'utf8'));

function more(release) {
  testAnswers(release, [{ project: '.', time: written, calls: callsOf(reviews) }]);

  it('a sync takes the cluster as its own, and the old webhooks are still served', async () => {
    fs.renameSync(release.at('kept-key.pem'), release.at(KEY));
    expect(await release.json('sync --allow-stale', [0])).toMatchObject({ clusters: [{ name: 'prod', loses: [] }] });

    await release.serve(0);
    expect([await release.verdict('a violator'), await release.verdict('excepted')]).toEqual([false, true]);
  });
}

await testRelease('0.11.0', { 'by hand: a violator': false }, { keepsUrl: true, afterInit, more });
