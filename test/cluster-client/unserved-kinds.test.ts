/** A kind that the cluster no longer serves has no objects, and hides none of the other kinds. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { kubectlClient } from '#cluster-client/kubectl-client.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const WIDGET = { apiVersion: 'example.com/v1', kind: 'Widget', name: 'a' };
const ROLE = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', name: 'b' };

/** A kubectl that fails with `error` for Widgets. It prints all other objects, and keeps its verb in the file `done`. */
function clientWith(error) {
  const folder = temporaryFolder('kubectl');
  const script = `#!/bin/sh
input=$(cat)
case "$input" in *Widget*) echo '${error}' >&2; exit 1;; esac
echo "$*" >> '${folder}/done'
echo "$input"`;
  writeFileSync(join(folder, 'kubectl'), script, { mode: 0o755 });
  const client = kubectlClient({ env: { PATH: `${folder}:${process.env['PATH']}` } }, 'prod');
  return { client, done: () => readFileSync(join(folder, 'done'), 'utf8') };
}

const NOT_SERVED = 'error: no matches for kind "Widget" in version "example.com/v1"';

it('the other kinds are still read', async () => {
  const found = await clientWith(NOT_SERVED).client.get([WIDGET, ROLE]);
  expect(found.map(({ kind }) => kind)).toEqual(['ClusterRole']);
});

it('the other kinds are still deleted', async () => {
  const { client, done } = clientWith(NOT_SERVED);
  await client.delete([WIDGET, ROLE]);

  expect(done()).toContain('delete');
});

it('another failure is not taken for an empty answer', async () => {
  const { client } = clientWith('Unable to connect to the server');
  await expect(client.get([WIDGET, ROLE])).rejects.toMatchObject({ code: 'other' });
});
