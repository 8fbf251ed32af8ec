/** `--context` with the name of a cluster of the project. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { postern } from '#apps/cli/postern.ts';
import { testIo } from '../../support/fake-io.ts';
import { policy } from '../../support/fixtures/manifests.ts';

const ARN = 'arn:aws:eks:eu-west-1:111122223333:cluster/prod';

/** No cluster answers. */
const kubectlWith = (contexts) => `#!/bin/sh
[ "$1" = config ] && { echo '${JSON.stringify({ kind: 'Config', contexts: contexts.map((name) => ({ name })) })}'; exit; }
echo 'The connection to the server was refused' >&2; exit 1
`;

it.each([
  ['names its context', 'prod', [ARN], true],
  ['is silent if the kubeconfig has a context of that name', 'prod', [ARN, 'prod'], false],
  ['is silent for another name', 'constructor', [ARN], false],
])('a command that fails %s', async (_, given, contexts, isNamed) => {
  const folder = await mkdtemp(join(tmpdir(), 'postern-context-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'kubectl'), kubectlWith(contexts), { mode: 0o755 });
  await writeFile(
    join(folder, 'postern.yaml'),
    JSON.stringify({ store: 'store', clusters: { prod: { context: ARN } } }),
  );
  await writeFile(
    join(folder, 'policy.json'),
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: policy('maps') }),
  );

  const io = testIo('', { PATH: `${folder}:${process.env.PATH}` });
  const code = await postern(['check', '-C', folder, '-f', join(folder, 'policy.json'), '--context', given], io);

  expect([code, io.errors().includes(`use --context ${ARN}`)], io.errors()).toEqual([2, isNamed]);
});
