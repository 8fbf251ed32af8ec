/**
 * What 0.10.0 added with store format 10: a policy for the newest scan with its private registry, an import with origins
 * and PolicyExceptions, a sender's probe of registries, the list of exemptions, and tables in CSV.
 */
import { once } from 'node:events';
import fs from 'node:fs';
import { afterAll, expect, it } from 'vitest';
import { logins, registry } from './fixtures/0.10.0/registry.mjs';
import { afterInit, callsOf, KEY, testAnswers, testLaterCommands } from './recorded-fleet.ts';
import { testRelease } from './recorded-release.ts';

const { written, reviews } = JSON.parse(fs.readFileSync('test/compat/fixtures/0.10.0/reviews.json', 'utf8'));

const images = registry().listen(0, '127.0.0.1');
await once(images, 'listening');
afterAll(() => void images.close());

/** The attestor names the registry under two ports, and the function has a login only for the first. */
function adaptEnvironment(variables) {
  const { port } = images.address();
  return {
    ...variables,
    PORT_MAP: `${variables.PORT_MAP},40801:${port},40802:${port}`,
    POSTERN_REGISTRY_AUTH: logins,
    POSTERN_CLUSTERS: 'prod,edge',
  };
}

function addKubectl(release) {
  afterInit(release);

  const script = `#!/bin/sh\nNODE_OPTIONS= exec "${process.execPath}" "${release.at('kubectl.cjs')}" "$@"\n`;
  fs.mkdirSync(release.at('bin'));
  fs.writeFileSync(release.at('bin/kubectl'), script, { mode: 0o755 });
}

function more(release) {
  const { postern, json, at, serve, recorded, expectRecorded } = release;

  testAnswers(release, [{ project: '.', time: written, calls: callsOf(reviews) }]);
  testLaterCommands(release);

  it.each(recorded.tables)('%s keeps its columns', async (line) => {
    const [header] = (await postern(line)).out.split(/\r?\n/);
    expect({ ...header.replaceAll('"', '').split(',') }).toMatchObject(recorded.json[line].columns);
  });

  it('a sync takes the clusters as its own, and a rollback leaves the format', async () => {
    await serve(0);
    fs.renameSync(at('kept-key.pem'), at(KEY));

    expectRecorded('sync', await json('sync --allow-stale', [0]));
    expectRecorded('rollback', await json('rollback --to=1 --deployed', [0]));
  });
}

await testRelease(
  '0.10.0',
  { 'scan: worse': false },
  { keepsUrl: true, keepsOldMode: true, afterInit: addKubectl, adaptEnvironment, more },
);
