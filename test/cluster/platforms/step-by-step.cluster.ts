/**
 * docs/deploy/step-by-step.md with a real API server, and the built functions on the tests' hosts. from-clone.cluster.ts
 * also runs the page's commands for wrangler, osls and the AWS CLI.
 */
import { join, resolve } from 'node:path';
import { expect, inject, it, onTestFinished } from 'vitest';
import { startLambdaHost } from '../../hosts/lambda.ts';
import { lambdaRuntime } from '../../hosts/lambda-runtime.ts';
import { startWorkerHost } from '../../hosts/worker.ts';
import { commandBlocks } from '../../support/documentation.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { openShell } from '../harness/project.ts';
import { startS3Server } from '../harness/s3-server.ts';
import { soon } from '../harness/soon.ts';
import { applyHandWritten, STEPS } from './single-steps.ts';

/** Follows the page up to a running function. Returns a `run` in the project's folder. */
async function publishAndStart(host, variables) {
  const cluster = await borrowCluster();
  onTestFinished(() => Promise.all([cluster.stop(), host.stop()]));
  const shell = await openShell({ prod: cluster });

  const exported = Object.entries({ ...variables, CLONE: resolve('.'), URL: `${host.url}/` });
  const exports = exported.map(([name, value]) => `export ${name}='${value}'\n`).join('');
  const run = (script, code) => shell.run(`${exports}${script}`, code);

  expect(await run(STEPS.init.script)).toContain(STEPS.connect.script.split('\n')[0]);
  shell.cwd = join(shell.cwd, 'admission');
  expect(await run(STEPS.publish.script)).toMatch(STEPS.publish.shows);

  // The function gets the key that `init` has written into its template.
  const template = await run('cat serverless.yml 2> /dev/null || cat wrangler.toml');
  const [POSTERN_PUBLIC_KEYS] = /ed25519:[\w-]+/.exec(template);
  await host.deploy({ ...variables, POSTERN_PUBLIC_KEYS, POSTERN_REFRESH_SECONDS: '1' });
  await shell.write('tls.crt', host.certificate);
  await run('echo "certificate: tls.crt" >> postern.yaml');
  return run;
}

const expectPatchAndDenial = (run) => soon(async () => expect(await run(STEPS.see.script, 1)).toMatch(STEPS.see.shows));

async function urlsOf(run, { script }) {
  const printed = await run(`exec 2> /dev/null\n${script}`);
  expect(printed).toMatch(STEPS.urls.shows);
  return JSON.parse(printed);
}

it('leads to a patch and a denial by the Worker, with generated and with hand-written webhooks', async () => {
  // The Worker's R2 binding has the objects of this S3 server.
  const host = await startWorkerHost({ isolates: 1 });
  const run = await publishAndStart(host, { ...host.storeVariables, STORE: host.storeAddress });
  expect(await run(STEPS.connect.script)).not.toContain('/v1/clusters/');
  await expectPatchAndDenial(run);
  expect(await run('postern connect prod --url https://127.0.0.1:1', 2)).toContain('would redirect');

  await run('kubectl --context prod delete -f prod-webhooks.yaml');
  await soon(() => run(STEPS.see.script));
  await run(applyHandWritten(await urlsOf(run, STEPS.urls)));
  await expectPatchAndDenial(run);

  // The starter policy also matches workloads, which the page's rules do not send.
  expect(await run('postern status')).toMatch(/not verified.*written by hand.*admitted unchecked.*cronjobs/s);
  expect(await run('postern sync --adopt --dry-run')).toMatch(/prefilter: off to on.*leaves/s);

  // The newest policies answer at once. One that needs the labels of a namespace is not skipped in silence.
  await run(`sed -i 's/^    resourceRules:/    namespaceSelector: {matchLabels: {env: prod}}\\n&/' policies/no-*
    postern publish`);
  await soon(async () => expect(await run(STEPS.see.script, 1)).toMatch(/failed calling webhook.*no-host-network/));

  await run('postern disconnect prod --uninstall');
  await soon(() => run(STEPS.see.script));
});

it.skipIf(!(await lambdaRuntime()))('leads there on Lambda, with a URL that was made without the cluster', async () => {
  const [host, s3] = await Promise.all([startLambdaHost(), startS3Server(inject('programs'))]);
  onTestFinished(s3.stop);
  const run = await publishAndStart(host, {
    STORE: `s3://${s3.bucket}`,
    POSTERN_BUCKET: s3.bucket,
    AWS_ENDPOINT_URL: s3.endpoint,
    AWS_REGION: s3.region,
    AWS_ACCESS_KEY_ID: s3.credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: s3.credentials.secretAccessKey,
    AWS_EC2_METADATA_DISABLED: 'true',
  });

  expect(await run('cd ..; postern compile admission/policies --publish "$STORE"', 2)).toContain(
    'postern init admission --store s3://',
  );

  // Neither a wrong context nor a wrong address leaves a `url` behind, which would refuse the right one.
  expect(await run('postern connect prod --context gone --url "$URL"', 2)).toContain('--without-cluster');
  await run('postern connect prod --without-cluster --url https://127.0.0.1:1', 3);
  await run("grep '^url:' postern.yaml", 1);

  const runFarAway = (script) => run(`KUBECONFIG=none\n${script}`);
  const urls = await urlsOf(runFarAway, STEPS.withoutCluster);
  await run('kubectl --context prod apply -f prod-webhooks.yaml');
  await expectPatchAndDenial(run);

  const invoke = commandBlocks('docs/deploy/aws.md')
    .flatMap(({ lines }) => lines)
    .find((line) => line.includes('invoke local'));
  const inClone = `export POSTERN_PUBLIC_KEYS=$(grep -o 'ed25519:.*' postern.yaml) npm_config_offline=true
    TOKEN=${urls.validateUrl.split('/').at(-2)}
    cd .. && cp "$CLONE/serverless.yml" . && ln -s "$CLONE"/{deploy,dist,examples,node_modules} .`;
  expect(await run(`${inClone}\n${invoke}`)).toMatch(/"statusCode": 200.*the host network is not allowed/s);
});
