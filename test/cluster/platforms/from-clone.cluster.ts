/**
 * The sections "Trial" of docs/deploy, with the top-level serverless.yml and wrangler.toml, up to a denial by a
 * real API server. Neither emulator has a public certificate, so the project is told to trust one of the test.
 */

import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join, resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, inject, it, onTestFinished } from 'vitest';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { fileStore } from '#runtime/store/fs.ts';
import { requireOwnBucket } from '../../../scripts/deploy/project.ts';
import { startWorker } from '../../../scripts/dev/worker.ts';
import { roleIn } from '../../fleet/scaffold/iam.ts';
import { runIn, TEMPLATE } from '../../fleet/scaffold/packaged.ts';
import { startLambdaHost } from '../../hosts/lambda.ts';
import { unpackArchive } from '../../hosts/lambda-archive.ts';
import { lambdaRuntime } from '../../hosts/lambda-runtime.ts';
import { startWorkerHost } from '../../hosts/worker.ts';
import { commandBlocks } from '../../support/documentation.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { freePort } from '../harness/cluster.ts';
import { soon } from '../harness/soon.ts';
import { awsPrograms, REGION, startAccount } from './aws-account.ts';
import { startCloudflare } from './cloudflare-account.ts';
import { STEPS } from './single-steps.ts';

/** Only the journey of `npm run deploy` on Workers runs always. For Lambda, that is production.cluster.ts. */
const python = RUNS_ALL && (await lambdaRuntime()) && (await awsPrograms());
const tls = await selfSigned(['127.0.0.1'], Date.now());
const TRUST = 'echo "certificate: ../tls.crt" >> examples/postern.yaml';
const DENIAL = /The pods "web" is invalid: .* denied request: the host network is not allowed/;

/** A built clone, a cluster, and the first commands of a page. */
async function openClone(page, variables) {
  const root = temporaryFolder('clone');
  const cluster = await borrowCluster();
  onTestFinished(() => cluster.stop());

  const PATH = [python, inject('programs'), process.env.PATH].filter(Boolean).join(':');
  const env = {
    ...variables,
    PATH,
    CONTEXT: 'prod',
    KUBECONFIG: cluster.kubeconfig,
    WRANGLER_HIDE_BANNER: 'true',
    NODE_OPTIONS: `--require ${resolve('test/support/loopback-only.cjs')}`,
    NODE_EXTRA_CA_CERTS: join(root, 'tls.crt'),
    npm_config_offline: 'true',
    npm_config_update_notifier: 'false',
  };
  const run = (line) => runIn(root, ['bash', '--norc', '-euo', 'pipefail', '-c', line], env);

  await run(
    `cp -r ${resolve('.')}/{.gitignore,package*.json,tsconfig.json,src,functions,scripts,serverless.yml,wrangler*.toml,dist,deploy,docs,policies} .
    mkdir examples && cp -r ${resolve('examples/policies')} examples`,
  );
  await run(`mkdir node_modules && ln -s ${resolve('node_modules')}/{.bin,*} node_modules`);
  await run('git init -q && git add examples && git -c user.name=test -c user.email=test@example.com commit -qm test');
  await writeFile(join(root, 'tls.crt'), tls.cert);

  return { root, run, deployLines: commandBlocks(page)[0].lines };
}

/** moto runs functions only in Docker. So the archive runs here, with the deployed settings and the rights of its role. */
async function hostDeployedArchive({ root, run }, account, lambda) {
  const task = join(root, 'task');
  await unpackArchive(join(root, '.serverless/admission.zip'), task);
  const template = JSON.parse(await readFile(join(root, TEMPLATE), 'utf8'));
  account.roles.set('function', roleIn(template, 'IamRoleLambdaExecution', { 'AWS::Region': REGION }).rights);
  const { LoggingConfig } = template.Resources.AdmissionLambdaFunction.Properties;
  const deployed = JSON.parse(await run('aws lambda get-function --function-name postern-dev-admission')).Configuration;
  await lambda.deploy(
    { ...deployed.Environment.Variables, ...account.as('function') },
    { ...deployed, LoggingConfig, task },
  );
  await lambda.warm();
}

/**
 * Follows docs/deploy/step-by-step.md up to a deployment, with the commands for the bucket that `init` prints. The
 * project takes its tools from the clone around it. Returns its `root`, and a `run` in that folder.
 */
async function deployInSteps(clone, store, deployStep) {
  const prelude = `CLONE=${resolve('.')}; postern() { node "$CLONE/dist/postern.mjs" "$@"; }`;
  const printed = await clone.run(`${prelude}; STORE=${store}\n${STEPS.init.script}`);
  const run = (script) => clone.run(`${prelude}; cd admission\n${script}`);

  await run(['ln -s ../node_modules .', ...printed.match(/^ {2}(?:aws|npx wrangler r2) .*/gm)].join('\n'));
  await run(`${STEPS.publish.script}${deployStep.script}`);
  return { root: join(clone.root, 'admission'), run };
}

async function connectByHand(run, url) {
  await run(`echo "certificate: ../tls.crt" >> postern.yaml; URL=${url}\n${STEPS.connect.script}`);
  await soon(async () => expect(await run(`exec 2>&1; set +e\n${STEPS.see.script}true`)).toMatch(STEPS.see.shows));
}

it.skipIf(!python)('serverless.yml leads to a denial in single steps', async () => {
  const [account, lambda] = await Promise.all([startAccount(python), startLambdaHost({ tls })]);
  onTestFinished(() => Promise.all([lambda.stop(), account.stop()]));
  const clone = await openClone('docs/deploy/aws.md', account.as('admin'));
  const { root, run } = await deployInSteps(clone, 's3://trial', STEPS.deployLambda);

  await hostDeployedArchive({ root, run }, account, lambda);
  await connectByHand(run, `${lambda.url}/`);
  expect(account.refused).toEqual([]);
});

it.runIf(RUNS_ALL)('wrangler.toml leads to a denial in single steps', async () => {
  const host = await startWorkerHost({ isolates: 1, tls });
  const account = await startCloudflare(host.store, tls);
  onTestFinished(() => Promise.all([host.stop(), account.stop()]));
  account.hasAnalyticsEngine = true;

  const ACCOUNT_ID = '0123456789abcdef'.repeat(2);
  const clone = await openClone('docs/deploy/cloudflare.md', account.variables);
  const { run } = await deployInSteps(clone, `r2://${ACCOUNT_ID}/postern-bundles`, STEPS.deployWorker);
  expect(account.changes).toEqual(['bucket postern-bundles', 'worker postern-store', 'worker postern']);

  await host.deploy(uploadedVariables(account));
  await connectByHand(run, host.url);
});

function uploadedVariables({ workers }) {
  const texts = workers.get('postern').bindings.filter(({ type }) => type === 'plain_text');
  return Object.fromEntries(texts.map(({ name, text }) => [name, text]));
}

const TEAM_OF_POD =
  "kubectl --context prod run web --image=nginx:1.29 --dry-run=server -o 'jsonpath={.metadata.labels.team}'";
const NEW_FILES = 'git ls-files --others --exclude-standard examples';
/** Each start of wrangler takes seconds. test/scripts/deploy/deploy.long.test.ts has the refusals too, with fixed replies. */
const WITH_REFUSALS = RUNS_ALL;
const KEYS = 'cat examples/.postern/signing-key.pem';

it('npm run deploy leads to a denial and a patch on Workers', async () => {
  const bucket = temporaryFolder('r2');
  // The Worker's own bucket takes over once it runs.
  const store = { ...fileStore(bucket) };
  const account = await startCloudflare(store, tls);
  onTestFinished(() => account.stop());
  const { root, run, deployLines } = await openClone('docs/deploy/cloudflare.md', account.variables);
  const [deploy, violate] = deployLines;

  await expect(run('npm run deploy --dry-run')).rejects.toThrow('npm has taken --dry-run');
  if (WITH_REFUSALS) {
    const unprepared = 'unset CLOUDFLARE_API_TOKEN POSTERN_STORE_ACCESS_KEY_ID; npm run deploy -- --context gone';
    await expect(run(unprepared)).rejects.toThrow(
      /- a login.*wrangler login.*- an R2 token.*- kubectl with access to gone/s,
    );
    expect(await run(`${deploy} --dry-run`)).toContain('would run: npx wrangler r2 bucket create postern-bundles');
  }
  expect([account.changes, await run('ls -A examples')]).toEqual([[], 'policies\n']);

  // The first run stops after the upload, before the Worker has an address.
  account.refuses = /POST .*\/postern\/subdomain/;
  await expect(run(deploy)).rejects.toThrow('deploy again');
  const keys = await run(KEYS);
  account.refuses = undefined;

  // Miniflare runs the Worker with the uploaded variables, at an address of the user's own.
  const variables = uploadedVariables(account);
  const worker = await startWorker({ root, port: await freePort(), variables }, tls);
  onTestFinished(worker.stop);
  Object.assign(store, worker.store);
  await run(`echo 'url: ${worker.url}' >> examples/postern.yaml; ${TRUST}`);

  // The second has no kubeconfig. If it were killed after any write, the next would still take the bucket for its own.
  const writes = recordWrites(store);
  const second = await run('KUBECONFIG=none npm run deploy');
  expect(await refusedAfter(writes, bucket, variables.POSTERN_PUBLIC_KEYS)).toEqual([]);
  expect(await fileStore(bucket).list('clusters/')).toEqual(['clusters/trial.json']);
  expect(await run('cat examples/.postern/workers.json')).toContain('"url":"https://postern.acme.workers.dev"');
  expect(second).toContain('deploying to the Cloudflare account 0123');
  expect(account.rules).toMatchObject([
    { id: 'Default Multipart Abort Rule' },
    { conditions: { prefix: 'violations/' }, deleteObjectsTransition: { condition: { maxAge: 30 * 86_400 } } },
  ]);
  expect(account.changes.splice(0)).toEqual([
    'bucket postern-bundles',
    'worker postern-store',
    'worker postern',
    'worker postern',
  ]);

  await run(violate);
  await run(/^ +(kubectl apply -f .*)/m.exec(second)[1]);
  await soon(() => expect(run(violate)).rejects.toThrow(DENIAL));
  await soon(async () => expect(await run(TEAM_OF_POD)).toBe('unknown'));

  // The third takes those webhooks over.
  expect(await run(deploy)).toMatch(/^trial .*enforcing revision/m);
  await expect(run(violate)).rejects.toThrow(DENIAL);
  expect(await run(TEAM_OF_POD)).toBe('unknown');
  expect([await run(KEYS), await run(NEW_FILES)]).toEqual([keys, 'examples/postern.yaml\n']);

  expect(await run('ls wrangler*')).toBe('wrangler.store.toml\nwrangler.toml\n');

  const [disconnect] = commandBlocks('docs/deploy/cloudflare.md').at(-1).lines;
  await run(disconnect.replace('prod', 'trial'));
  await soon(() => run(violate));
  expect(account.changes).toEqual([]);
  if (!WITH_REFUSALS) return;

  // Another clone takes over neither the function nor the bucket.
  await run('rm -r examples/postern.yaml examples/.postern');
  await expect(run(deploy)).rejects.toThrow('the Worker postern exists, and belongs to another project');
  account.workers.clear();
  await expect(run(deploy)).rejects.toThrow('postern-bundles exists, and belongs to another project');
  expect([account.changes, await run('ls -A examples')]).toEqual([[], 'policies\n']);
}, 900_000);

it.skipIf(!python)(
  'npm run deploy leads to a denial and a patch on Lambda',
  async () => {
    const [account, lambda] = await Promise.all([startAccount(python), startLambdaHost({ tls })]);
    onTestFinished(() => Promise.all([lambda.stop(), account.stop()]));
    const outputs = { url: '' };
    const variables = {
      ...account.as('admin'),
      AWS_ENDPOINT_URL_CLOUDFORMATION: await withFunctionUrl(account, outputs),
    };
    const { root, run, deployLines } = await openClone('docs/deploy/aws.md', variables);
    const [deploy, violate] = deployLines;

    const unprepared = `unset AWS_REGION AWS_DEFAULT_REGION AWS_ACCESS_KEY_ID; ${deploy}`;
    if (WITH_REFUSALS) await expect(run(unprepared)).rejects.toThrow(/- the AWS CLI with a login.*- the region/s);
    // The first run stops before it calls the function, which the test has yet to start.
    await expect(run(deploy)).rejects.toThrow('the deployment has named no URL');
    await hostDeployedArchive({ root, run }, account, lambda);
    outputs.url = `${lambda.url}/`;

    const second = await run(`${TRUST}; ${deploy.replace('--lambda', '')}`);
    expect(second).toContain(`the function is at ${lambda.url}\n`);
    expect(second).toMatch(/^prod .*enforcing revision 1/m);
    expect(second).not.toContain('cloudformation deploy');
    await soon(() => expect(run(violate)).rejects.toThrow(DENIAL));
    await soon(async () => expect(await run(TEAM_OF_POD)).toBe('unknown'));
    expect([await run(NEW_FILES), account.refused]).toEqual(['examples/postern.yaml\n', []]);
    if (!WITH_REFUSALS) return;

    await run('rm -r examples/.postern');
    await expect(run(deploy)).rejects.toThrow('- the signing key of examples/postern.yaml');
    await run('rm examples/postern.yaml');
    await expect(run(deploy)).rejects.toThrow('the stack postern-dev exists, and belongs to another project');
  },
  900_000,
);

/** moto makes no function URL. This endpoint of CloudFormation adds the stack's output for it. */
async function withFunctionUrl(account, outputs) {
  const server = createServer(async (request, response) => {
    const output = `<member><OutputKey>AdmissionLambdaFunctionUrl</OutputKey><OutputValue>${outputs.url}</OutputValue></member>`;
    const headers = { authorization: request.headers.authorization, 'content-type': request.headers['content-type'] };
    const answer = await fetch(account.url, { method: 'POST', headers, body: await buffer(request) });
    const text = (await answer.text()).replace(/<Outputs\/>|<Outputs>.*<\/Outputs>/s, '');
    response.writeHead(answer.status).end(text.replace('<StackStatus>', `<Outputs>${output}</Outputs>$&`));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${server.address().port}`;
}

/**
 * Returns a list that gets the key and the bytes of each write to the store. They are judged afterwards, because the
 * command gives up on a write that takes three seconds.
 */
function recordWrites(store) {
  const writes = [];
  for (const method of ['putIfAbsent', 'putIfMatch']) {
    const put = store[method];
    store[method] = async (key, bytes, ...rest) => {
      const result = await put(key, bytes, ...rest);
      if (result.kind === 'stored') writes.push({ key, bytes });
      return result;
    };
  }
  return writes;
}

/** Repeats the writes in a folder. Returns the keys after whose write a deployment would refuse it as its bucket. */
async function refusedAfter(writes, folder, publicKey) {
  const refused = [];
  for (const { key, bytes } of writes) {
    await overwrite(fileStore(folder), key, bytes);
    await requireOwnBucket(folder, [publicKey], {}).catch(() => refused.push(key));
  }
  return refused;
}

async function overwrite(store, key, bytes) {
  const present = await store.get(key);
  if (present.kind !== 'object') await store.putIfAbsent(key, bytes);
  else if (Buffer.compare(bytes, present.bytes) !== 0) await store.putIfMatch(key, bytes, present.etag);
}
