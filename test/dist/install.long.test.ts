/** Runs the commands of docs/start/install.md with the npm of the PATH, and the examples of docs/guides/library.md. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Miniflare } from 'miniflare';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { fileStore } from '#runtime/store/fs.ts';
import { freePort } from '../cluster/harness/cluster.ts';
import { runIn } from '../fleet/scaffold/packaged.ts';
import { functionUrlEvent } from '../hosts/lambda-events.ts';
import { ifLambdaRuns, lambdaRuntime } from '../hosts/lambda-runtime.ts';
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

/** Hono 5 needs a newer Node than postern does. */
const HONO_AND_NODE = [
  ['4.13.19', process.execPath],
  ...(await ifLambdaRuns(['5.0.7', (await lambdaRuntime())?.node])),
];

describe.each(HONO_AND_NODE)("the library's examples with Hono %s", SLOW, (hono, node) => {
  let [project, shell, page, publicKey, token] = [];
  const readReview = (name) => readFile(`examples/reviews/${name}.json`, 'utf8');

  // The example policies are published for the cluster `prod`, and each block is in the file that it names.
  beforeAll(async () => {
    const machine = await newMachine();
    project = join(machine.folder, 'examples');
    shell = (script) => machine.shell(`cd examples && PATH=../node_modules/.bin:$PATH && ${script}`);
    await machine.shell(`${DOWNLOAD} && npm install --prefix . ./postern-*.tgz && npm pkg set type=module --prefix .
      ln -s "$ROOT"/node_modules/@types node_modules
      mkdir examples && cp -r "$ROOT"/examples/{policies,reviews} examples`);
    await shell(`echo '{"type": "module"}' > package.json
      npm install --prefix . --ignore-scripts --no-audit hono@${hono} @hono/aws-lambda@1.0.4`);

    await shell(`postern init . --url https://127.0.0.1:${await freePort()}
      echo 'clusters: {prod: {sender: false}}' >> postern.yaml
      postern serve > /dev/null 2>&1 & trap "kill $!" EXIT
      postern sync --out out`);
    [publicKey] = /ed25519:.*/.exec(await shell('cat postern.yaml'));
    [, token] = /POSTERN_TOKEN: "?([\w-]+)/.exec(await shell('cat .postern/clusters/prod.yaml'));

    page = await readFile('docs/guides/library.md', 'utf8');
    for (const [, code, file] of page.matchAll(/^```(?:ts|toml)\n(\S+ ([\w.]+).*?)^```/gms))
      await appendFile(join(project, file), code.replace('ed25519:…', publicKey));
    await appendFile(join(project, 'wrangler.toml'), /(?<=`)rules = [^`]+/.exec(page)[0]);
    await writeFile(join(project, 'yaml.d.ts'), /declare module [^`]+/.exec(page)[0]);

    // Each `@example` of the types becomes a file too, which the first test compiles.
    const types = await readFile('src/apps/api/api.d.ts', 'utf8');
    const examples = [...types.replace(/^ *\* ?/gm, '').matchAll(/^@example\n```ts\n(.*?)^```/gms)];
    expect(examples).toHaveLength(types.split('@example').length - 1);
    for (const [index, [, code]] of examples.entries()) await writeFile(join(project, `example-${index}.ts`), code);
  }, SLOW.timeout);

  /** Bundles an example with wrangler, and runs it in workerd with the bindings of the page's wrangler.toml. */
  async function startExample(name) {
    await runIn(project, ['wrangler', 'deploy', `${name}.ts`, '--dry-run', '--outdir', name], {
      WRANGLER_HIDE_BANNER: 'true',
    });

    const worker = new Miniflare({
      modules: true,
      modulesRoot: project,
      modulesRules: [{ type: 'Text', include: ['**/*.yaml'] }],
      scriptPath: join(project, name, `${name}.js`),
      compatibilityDate: /compatibility_date = "(.+)"/.exec(page)[1],
      r2Buckets: [/binding = "(\w+)"/.exec(page)[1]],
      bindings: { [/vars = \{(\w+)/.exec(page)[1]]: publicKey },
      cf: false,
    });
    onTestFinished(() => worker.dispose());

    const headers = { 'content-type': 'application/json' };
    const post = async (path, body) =>
      (await worker.dispatchFetch(`http://localhost${path}`, { method: 'POST', headers, body })).json();
    return { worker, post };
  }

  it('compile strictly, and print on Node what their comments say', async () => {
    // Options can be a row of a program's own table, with its own words for the operation.
    await writeFile(
      join(project, 'own-row.ts'),
      `import { compile, type DecideOptions, type Policies } from 'postern';
const [real, row] = [compile(''), { operation: 'update', oldObject: {} }];
await real.decide({}, row);
const audit = (options?: DecideOptions) => options;
export const wrapped: Policies = { ...real, decide: (manifest, options) => real.decide(manifest, audit(options)) };
export const operationOf = (...args: Parameters<Policies['decide']>): DecideOptions['operation'] => args[1]?.operation;
export interface TeamOptions extends NonNullable<Parameters<Policies['decide']>[1]> { team: string }
`,
    );
    await shell(
      '"$ROOT"/node_modules/.bin/tsc --strict --skipLibCheck --module nodenext --types node --outDir built *.ts',
    );

    for (const name of ['decide', 'server']) {
      const code = await readFile(join(project, `${name}.ts`), 'utf8');
      const expected = [...code.matchAll(/^console\.log.* \/\/ (.*\n)/gm)].map(([, line]) => line);
      const settings = `NO_COLOR=1 POSTERN_STORE=store POSTERN_PUBLIC_KEYS=${publicKey}`;
      expect(await shell(`${settings} "${node}" built/${name}.js`)).toBe(expected.join(''));
    }
  });

  it('deny as a Lambda handler that esbuild has bundled as CommonJS', async () => {
    const path = `/admission/v1/clusters/prod/${token}/validate`;
    const headers = { 'content-type': 'application/json' };
    const event = functionUrlEvent({ method: 'POST', path, headers, body: await readReview('host-network') });
    delete event.requestContext.timeEpoch;
    await writeFile(join(project, 'event.json'), JSON.stringify(event));

    const printed =
      await shell(`"$ROOT"/node_modules/.bin/esbuild lambda.ts --bundle --platform=node --outfile=lambda.cjs
      export AWS_LAMBDA_FUNCTION_NAME=own POSTERN_STORE=store POSTERN_PUBLIC_KEYS=${publicKey}
      "${node}" -e 'require("./lambda.cjs").handler(require("./event.json")).then(({ body }) => console.log(body))'`);
    expect(JSON.parse(printed.trim().split('\n').at(-1)).response.status.message).toContain('host network');
  });

  it('deny and patch in workerd by the bundle in R2, only for the token', async () => {
    const { worker, post } = await startExample('worker');
    const [store, bucket] = [fileStore(join(project, 'store')), await worker.getR2Bucket('BUNDLES')];
    for (const key of await store.list('')) await bucket.put(key, new Uint8Array((await store.get(key)).bytes));

    const ask = async (path, review) => post(`/admission/v1/clusters/prod/${path}`, await readReview(review));
    expect((await ask(`${token}/validate`, 'host-network')).response.status.message).toContain('host network');
    expect(atob((await ask(`${token}/mutate`, 'pod')).response.patch)).toContain('"team":"unknown"');
    expect(await ask('wrong/mutate', 'pod')).toMatchObject({ code: 404 });
  });

  it('compile, decide and review in workerd', async () => {
    const { post } = await startExample('inline');
    const review = await readReview('pod');

    const decision = await post('/decide', JSON.stringify(JSON.parse(review).request.object));
    expect(decision.object.metadata.labels).toEqual({ team: 'unknown' });
    expect(JSON.parse(atob((await post('/mutate', review)).response.patch))).toEqual(decision.patch);
  });
});
