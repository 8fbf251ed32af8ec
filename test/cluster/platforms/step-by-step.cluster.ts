/**
 * docs/start/step-by-step.md with a real API server, and the built functions on the tests' hosts. from-clone.cluster.ts
 * also runs the page's commands for wrangler, osls and the AWS CLI.
 */
import { resolve } from 'node:path';
import { expect, inject, it, onTestFinished } from 'vitest';
import { startLambdaHost } from '../../hosts/lambda.ts';
import { lambdaRuntime } from '../../hosts/lambda-runtime.ts';
import { startWorkerHost } from '../../hosts/worker.ts';
import { commandBlocks } from '../../support/documentation.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { openShell } from '../harness/project.ts';
import { startS3Server } from '../harness/s3-server.ts';
import { soon } from '../harness/soon.ts';
import { APPLY_WITH_CA, STEPS } from './single-steps.ts';

/** Follows the page up to a running function. Returns a `run` whose variables last, as in one terminal. */
async function publishAndStart(host, variables) {
  const cluster = await borrowCluster();
  onTestFinished(() => Promise.all([cluster.stop(), host.stop()]));
  const shell = await openShell({ test: cluster });

  const exported = Object.entries({ ...variables, CONTEXT: 'test', URL: `${host.url}/` });
  await shell.write('variables', exported.map(([name, value]) => `${name}='${value}'\n`).join(''));
  await shell.write('tls.crt', host.certificate);
  const run = (script, code) => shell.run(`set -a; . ./variables\n${script}\nexport -p > variables`, code);

  await run(`mkdir examples && cp -r ${resolve('examples')}/{policies,reviews,pod.yaml} examples`);
  for (const { script, shows } of [STEPS.compile, STEPS.publish]) expect(await run(script)).toMatch(shows);

  await host.deploy({
    ...variables,
    POSTERN_PUBLIC_KEYS: await run('printf %s "$PUBLIC_KEY"'),
    POSTERN_REFRESH_SECONDS: '1',
  });
  await run('echo "certificate: ../tls.crt" >> examples/postern.yaml');
  return run;
}

async function expectPatchAndDenial(run) {
  await run(APPLY_WITH_CA);
  await soon(async () => expect(await run(STEPS.see.script, 1)).toMatch(STEPS.see.shows));
}

it('leads to a patch and a denial by the Worker, which status does not vouch for', async () => {
  // The Worker's R2 binding has the objects of this S3 server.
  const host = await startWorkerHost({ isolates: 1 });
  const run = await publishAndStart(host, { ...host.storeVariables, STORE: host.storeAddress });
  await run(STEPS.connect.script);
  await expectPatchAndDenial(run);

  expect(await run('cd examples; postern status; cd ..')).toMatch(/not verified.*written by hand/s);

  // The newest policies answer at once. One that needs the labels of a namespace is not skipped in silence.
  await run(`sed -i 's/^    resourceRules:/    namespaceSelector: {matchLabels: {env: prod}}\\n&/' examples/policies/no-*
    postern publish --project examples`);
  await soon(async () => expect(await run(STEPS.see.script, 1)).toMatch(/failed calling webhook.*no-host-network/));

  await run('postern disconnect prod --uninstall --project examples');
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

  expect(await run('postern compile examples/policies --publish "$STORE"', 2)).toContain(
    'postern init admission --store s3://',
  );
  expect(await run(`CONTEXT=gone\n${STEPS.connect.script}`, 2)).toContain('#a-url-without-a-cluster');
  await run(`URL=${host.url}\n${STEPS.withoutCluster.script}`);
  await expectPatchAndDenial(run);

  const invoke = commandBlocks('docs/deploy/aws.md')
    .flatMap(({ lines }) => lines)
    .find((line) => line.includes('invoke local'));
  await run(`cp ${resolve('serverless.yml')} . && ln -s ${resolve('.')}/{deploy,dist,node_modules} .`);
  expect(await run(`POSTERN_PUBLIC_KEYS=$PUBLIC_KEY npm_config_offline=true\n${invoke}`)).toMatch(
    /"statusCode": 200.*the host network is not allowed/s,
  );
});
