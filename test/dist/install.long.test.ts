/** Runs the commands of docs/start/install.md with the npm of the PATH, and the examples of docs/reference/interfaces.md. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Miniflare } from 'miniflare';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { runIn } from '../fleet/scaffold/packaged.ts';
import { commandBlocks } from '../support/documentation.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const LINES = commandBlocks('docs/start/install.md').flatMap(({ lines }) => lines);
const [tarball, clone, gitUrl] = LINES.filter((line) => line.includes('npm install'));
const SLOW = { timeout: 600_000 };

/** The working tree, as a clone would have it. */
const COPY = '(cd "$ROOT" && git ls-files -zco --exclude-standard | tar c --null -T -) | tar x';
const COMMIT = 'git init -q && git add -A && git -c user.name=test -c user.email=test@example.com commit -qm test';
/** Both commands have run for this checkout, and the test of a Git URL installs and builds anew from the same files. */
const INSTALLED = `npm() {
  case $* in
    ci) mkdir node_modules && ln -s "$ROOT"/node_modules/* node_modules ;;
    'run build') cp -r "$ROOT"/dist . ;;
    *) command npm "$@" ;;
  esac
}`;
/** The tarball needs no registry. */
const DOWNLOAD = 'cp "$PACKED"/*.tgz . && export npm_config_offline=true npm_config_cache="$PWD/cache"';

const PACKED = temporaryFolder('packed');
/** As scripts/release/build.sh makes it. */
const PACK = `npm pack --ignore-scripts --pack-destination "$0" && cd "$0" && tar xf *.tgz
(cd package && npm pkg delete dependencies) && tar czf *.tgz package`;
beforeAll(() => promisify(execFile)('bash', ['-ec', PACK, PACKED]));

async function newMachine() {
  const folder = temporaryFolder('install');
  // `npm test` passes on the settings of this repository, which a user does not have.
  const inherited = Object.entries(process.env).filter(
    ([name]) => !/^npm_config_(ignore_scripts|.*prefix)$/i.test(name),
  );
  const env = {
    ...Object.fromEntries(inherited),
    npm_config_prefix: folder,
    npm_config_prefer_offline: 'true',
    PACKED,
    ROOT: process.cwd(),
    URL: `git+file://${folder}/source`,
  };
  const shell = (script) =>
    promisify(execFile)('bash', ['-euc', script], { cwd: folder, env }).then(
      ({ stdout }) => stdout,
      ({ message, stdout }) => expect.fail(`${message}\n${stdout}`),
    );
  return { folder, shell };
}

it.for([
  ['a clone', `${COPY} && ${INSTALLED}`, clone],
  ['a tarball', DOWNLOAD, tarball],
  ['a Git URL', `${COPY} && ${COMMIT} && mkdir ../empty && cd ../empty`, gitUrl],
])('installs from %s, and works after that is deleted', SLOW, async ([, prepare, install]) => {
  const { folder, shell } = await newMachine();
  await shell(`mkdir source && cd source && ${prepare} && ${install}`);
  expect(await shell('ls lib/node_modules/postern/dist')).toMatch(/(?=.*THIRD_PARTY_NOTICES.txt).*sbom.cdx.json/s);
  expect(await shell('rm -rf source && bin/postern init fleet && bin/postern publish --project fleet')).toContain(
    'stable is at revision 1',
  );
  expect(await shell('bin/postern --version')).toMatch(/^\d+\.\d+\.\d+(\+[\da-f]{7,}(\.dirty)?)?\n$/);
  const server = spawn(join(folder, 'bin/postern'), ['serve', '--port', '0'], { cwd: join(folder, 'fleet') });
  onTestFinished(() => server.kill());
  const [line] = await Promise.race([once(server.stderr, 'data'), once(server, 'close')]);
  expect(String(line)).toMatch(/https:\/\/127\.0\.0\.1:\d+/);
});

it('wrangler accepts a project that the installed package has made', SLOW, async () => {
  const { folder, shell } = await newMachine();
  await shell(`${DOWNLOAD} && ${tarball} && bin/postern init edge --store r2://0123456789abcdef/bundles`);
  expect(await runIn(join(folder, 'edge'), ['wrangler', 'deploy', '--dry-run'])).toContain('POSTERN_PUBLIC_KEYS');
});

/** A machine with the package as a library, and a project whose store has signed documents. */
async function withPublishedProject() {
  const { folder, shell } = await newMachine();
  await shell(`${DOWNLOAD} && npm install --prefix . ./postern-*.tgz`);
  await shell('PATH=node_modules/.bin:$PATH && postern init fleet && postern publish --project fleet');
  await shell('ln -s "$ROOT"/node_modules/{hono,@types} node_modules');
  return { project: join(folder, 'fleet'), shell, page: await readFile('docs/reference/interfaces.md', 'utf8') };
}

it("the library's examples have the right types, and print what their comments say", SLOW, async () => {
  const { project, shell, page } = await withPublishedProject();
  const [first, second, ...others] = page.match(/(?<=```js\n).*?(?=```)/gs);

  for (const [index, code] of [first + second, ...others].entries()) {
    await writeFile(join(project, `example-${index}.mjs`), code);
    const expected = [...code.matchAll(/^console\.log.* \/\/ (.*\n)/gm)].map(([, line]) => line);
    expect(await shell(`cd fleet && NO_COLOR=1 node example-${index}.mjs`)).toBe(expected.join(''));
  }
  await shell(
    '"$ROOT"/node_modules/.bin/tsc --noEmit --strict --checkJs --skipLibCheck --module nodenext --types node fleet/example-*.mjs',
  );
});

it("the manual's own Worker, bundled by wrangler, compiles, decides and reviews in workerd", SLOW, async () => {
  const { project, shell, page } = await withPublishedProject();
  const compatibilityDate = '2026-04-01';
  const settings = ['name = "own"', 'main = "own.mjs"', `compatibility_date = "${compatibilityDate}"`];
  await writeFile(join(project, 'wrangler.toml'), [...settings, /(?<=`)rules = [^`]+/.exec(page)[0]].join('\n'));
  await writeFile(join(project, 'own.mjs'), /(?<=```js worker\n).*?(?=```)/s.exec(page)[0]);
  await shell('(echo --- && cat "$ROOT"/examples/policies/default-team.yaml) >> fleet/policies/latest-tag/policy.yaml');
  await runIn(project, ['wrangler', 'deploy', '--dry-run', '--outdir', 'out'], { WRANGLER_HIDE_BANNER: 'true' });

  const worker = new Miniflare({
    modules: true,
    modulesRoot: project,
    modulesRules: [{ type: 'Text', include: ['**/*.yaml'] }],
    scriptPath: join(project, 'out/own.js'),
    compatibilityDate,
    cf: false,
  });
  onTestFinished(() => worker.dispose());
  const post = async (path, value) =>
    (await worker.dispatchFetch(`http://localhost${path}`, { method: 'POST', body: JSON.stringify(value) })).json();

  const review = JSON.parse((await readFile('examples/reviews/pod.json', 'utf8')).replace(':1.29', ':latest'));
  const warnings = [expect.stringContaining('nginx:latest')];
  expect(await post('/decide', review.request.object)).toMatchObject({
    warnings,
    object: { metadata: { labels: { team: 'unknown' } } },
  });
  expect((await post('/validate', review)).response.warnings).toEqual(warnings);
  expect(atob((await post('/mutate', review)).response.patch)).toContain('"team":"unknown"');
});
