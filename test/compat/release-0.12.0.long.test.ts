/**
 * What 0.12.0 added to store format 10: a bundle that was published as a file, a cluster that was connected
 * `--without-cluster` with the URLs that `connect -o json` printed, and the library's `defaulted`.
 */
import fs from 'node:fs';
import { expect, it } from 'vitest';
import { afterInit, callsOf, KEY, testAnswers } from './recorded-fleet.ts';
import { testRelease } from './recorded-release.ts';

const { written, reviews } = JSON.parse(fs.readFileSync('test/compat/fixtures/0.12.0/reviews.json', 'utf8'));

function more(release) {
  testAnswers(release, [{ project: '.', time: written, calls: callsOf(reviews) }]);

  it('its compiled bundle can be published, and `connect` prints the same fields', async () => {
    fs.renameSync(release.at('kept-key.pem'), release.at(KEY));
    const { digest } = release.recorded.json['inspect -o json'];

    expect(await release.json('publish bundle.json.gz --channel next', [0])).toMatchObject({ digest });
    release.expectRecorded('connect', await release.json('connect dev --without-cluster', [0]));
  });
}

await testRelease('0.12.0', { 'a violator': false, compliant: true }, { keepsUrl: true, afterInit, more });
