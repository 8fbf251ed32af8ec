/** `--context` with the name of a cluster of the project. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { policy } from '../../support/fixtures/manifests.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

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
  const folder = temporaryFolder('context');
  await writeFile(join(folder, 'kubectl'), kubectlWith(contexts), { mode: 0o755 });
  await writeFile(
    join(folder, 'postern.yaml'),
    JSON.stringify({ store: 'store', clusters: { prod: { context: ARN } } }),
  );
  await writeFile(
    join(folder, 'policy.json'),
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: policy('maps') }),
  );

  const { code, err } = await runPostern(
    ['check', '-C', folder, '-f', join(folder, 'policy.json'), '--context', given],
    { env: { PATH: `${folder}:${process.env.PATH}` } },
  );

  expect([code, err.includes(`use --context ${ARN}`)], err).toEqual([2, isNamed]);
});
