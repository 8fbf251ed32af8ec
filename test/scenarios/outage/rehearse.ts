/** Runs `postern check --outage` for a team's policies and Pods. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const yaml = (objects) => objects.map((object) => JSON.stringify(object)).join('\n---\n');

/** The names of the Pods that it lists. `settings` are those of the cluster. */
export async function rehearse({ manifests }, requests, settings) {
  const folder = temporaryFolder('rehearsal');
  await mkdir(join(folder, 'policies'));
  await writeFile(join(folder, 'policies', 'all.yaml'), yaml(manifests));
  const project = { store: 'store', clusters: { prod: { kubernetes: '1.36', ...settings } } };
  await writeFile(join(folder, 'postern.yaml'), JSON.stringify(project));

  const { code, out, err } = await runPostern(
    ['check', '-', '-C', folder, '--cluster', 'prod', '--outage', '-o', 'json'],
    { stdin: yaml(requests.flatMap(({ namespace, pod }) => [namespace, pod])) },
  );
  if (code > 1) throw new Error(err);

  return JSON.parse(out).refusals.map(({ name }) => name.split('/').at(-1));
}
