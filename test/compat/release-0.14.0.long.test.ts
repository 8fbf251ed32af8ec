/** What 0.14.0 added: a store that `keys resign` has signed again, `leakedKeys`, and the JSON of `keys`. */
import fs from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { afterInit, callsOf, testAnswers } from './recorded-fleet.ts';
import { testRelease } from './recorded-release.ts';

const { written, reviews } = JSON.parse(fs.readFileSync('test/compat/fixtures/0.14.0/reviews.json', 'utf8'));

function more(release) {
  testAnswers(release, [{ project: '.', time: written, calls: callsOf(reviews) }]);

  it('its leaked key cannot be trusted again', async () => {
    const [leaked] = parse(release.read('postern.yaml')).leakedKeys;
    expect(await release.postern(`keys add ${leaked}`)).toMatchObject({ code: 2, err: expect.stringMatching(/leak/) });
  });
}

await testRelease('0.14.0', { 'a violator': false, compliant: true }, { keepsUrl: true, afterInit, more });
