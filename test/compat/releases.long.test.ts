/** What each release wrote, frozen in `fixtures/`, works with today's command and function. */
import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import fastJsonPatch from 'fast-json-patch';
import { describe, expect, it } from 'vitest';
import { loadVerbs } from '#apps/cli/commands.ts';
import { tokenDigest } from '#fleet/operations/tokens.ts';
import { loadProject, openProjectStore } from '#fleet/project';
import { createSigningKey, readSigningKey } from '#runtime/bundle';
import { createApp, createDecider } from '#runtime/serve';
import { fileStore } from '#runtime/store/fs.ts';
import { testIo } from '../support/fake-io.ts';
import { LAST_RELEASE } from '../support/releases.ts';
import { runPostern } from '../support/run-postern.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const VERBS = await loadVerbs();

async function copyOf(release) {
  const folder = temporaryFolder('compat');
  await cp(new URL(`fixtures/${release}`, import.meta.url), folder, { recursive: true });
  const env = {};
  const run = async (...args) => {
    const { code, out, err } = await runPostern([...args, '--project', folder], { env });
    expect(code, err + out).toBe(0);
    return out;
  };
  const read = (name) => readFile(join(folder, name), 'utf8');
  /** Makes a key, and trusts it beside the old ones. */
  const addKey = async () => {
    env.POSTERN_SIGNING_KEY = await createSigningKey();
    const { publicKey } = await readSigningKey(env.POSTERN_SIGNING_KEY);
    const text = await read('postern.yaml').catch(() => 'store: store\npublicKeys:\n');
    await writeFile(join(folder, 'postern.yaml'), text.replace('publicKeys:\n', `publicKeys:\n- ${publicKey}\n`));
  };
  return {
    store: join(folder, 'store'),
    run,
    read,
    addKey,
    open: async () => openProjectStore(await loadProject(folder), testIo()),
  };
}

function serve(store) {
  const now = () => Date.parse('2027-01-01T00:01:00Z');
  const { hono } = createApp({
    store,
    now,
    decider: createDecider({ now }),
    log: () => undefined,
    clusters: ['prod'],
    statusTokens: [tokenDigest('t')],
  });
  const headers = { 'content-type': 'application/json', authorization: 'Bearer t' };
  return (route, body) => hono.request(route, { headers, ...(body && { method: 'POST', body: JSON.stringify(body) }) });
}

describe('format-1-unsigned', () => {
  it('its store is served, with its metric', async () => {
    const ask = serve(fileStore((await copyOf('format-1-unsigned')).store));
    expect((await ask('/readyz')).status).toBe(200);
    expect(await (await ask('/metrics')).text()).toContain('postern_checks_total{cluster="prod",result="changed"} 1');
  });

  it('`inspect --store` and `compile --publish` work on it', async () => {
    const { store, run } = await copyOf('format-1-unsigned');
    expect(await run('inspect', '--store', store)).toContain('inject-sidecar');
    const publish = async () =>
      JSON.parse(
        await run(
          'compile',
          'policies/latest-tag',
          '--publish',
          store,
          '--channel',
          'stable',
          '--allow-deletion',
          '-o',
          'json',
        ),
      ).channel;
    expect([await publish(), await publish()]).toEqual(
      [true, false].map((changed) => ({ name: 'stable', revision: 2, changed })),
    );
  });

  it('one command signs it', async () => {
    const { run, addKey, open } = await copyOf('format-1-unsigned');
    await addKey();
    expect((await serve(await open())('/readyz')).status).toBe(503);
    expect((await run('verify', '--sign')).match(/^signed/gm)).toHaveLength(3);
    expect(await run('verify', '--sign')).not.toContain('signed');
    expect((await serve(await open())('/readyz')).status).toBe(200);
  });
});

describe.each(['format-1', 'format-2', 'format-3'])('%s', (release) => {
  it('its URLs get the recorded answers', async () => {
    const { read, open } = await copyOf(release);
    const ask = serve(await open());
    for (const { name, route, review, status, answer } of JSON.parse(await read('reviews.json'))) {
      const got = await ask(route, review);
      expect(got.status, name).toBe(status);
      // The annotation `patches` is newer than these releases.
      const effect = ({ response: { patch = btoa('[]'), auditAnnotations: { patches, ...others } = {}, ...rest } }) => [
        { ...rest, auditAnnotations: others },
        fastJsonPatch.applyPatch(structuredClone(review.request.object), JSON.parse(atob(patch))).newDocument,
      ];
      if (answer) expect(effect(await got.json()), name).toEqual(effect(answer));
    }
  });

  it('its store is read whole, and can be rolled back', async () => {
    const { run, addKey } = await copyOf(release);
    await run('verify');
    await addKey();
    await run('rollback', '--to', '1');
    const history = JSON.parse(await run('history', '-o', 'json'));
    expect(history[0].digest).toBe(history.at(-1).digest);
    await run('verify');
  });
});

describe(LAST_RELEASE.version, () => {
  it('its commands and flags are all there', async () => {
    const recorded = JSON.parse(await (await copyOf(LAST_RELEASE.version)).read('verbs.json'));
    for (const [name, flags] of Object.entries(recorded)) {
      const present = { help: { short: 'h' }, ...VERBS.find((verb) => verb.name === name).flags };
      for (const [flag, choices] of Object.entries(flags)) {
        const [, short, long] = /^(?:-(\w), )?--(.+)$/.exec(flag);
        expect(present[long], `${name} ${flag}`).toMatchObject({
          ...(short && { short }),
          ...(present[long]?.choices && { choices: expect.arrayContaining(choices) }),
        });
      }
    }
  });
});
