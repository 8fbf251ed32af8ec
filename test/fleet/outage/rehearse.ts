/** Runs `postern check --outage` for a team's policies and Pods. */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { postern } from '#apps/cli/postern.ts';
import { testIo } from '../../support/fake-io.ts';

const yaml = (objects) => objects.map((object) => JSON.stringify(object)).join('\n---\n');

/** The names of the Pods that it lists. `settings` are those of the cluster. */
export async function rehearse({ manifests }, requests, settings) {
  const folder = await mkdtemp(join(tmpdir(), 'postern-rehearsal-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await mkdir(join(folder, 'policies'));
  await writeFile(join(folder, 'policies', 'all.yaml'), yaml(manifests));
  const project = { store: 'store', clusters: { prod: { kubernetes: '1.36', ...settings } } };
  await writeFile(join(folder, 'postern.yaml'), JSON.stringify(project));

  const io = testIo(yaml(requests.flatMap(({ namespace, pod }) => [namespace, pod])));
  const code = await postern(['check', '-', '-C', folder, '--cluster', 'prod', '--outage', '-o', 'json'], io);
  if (code > 1) throw new Error(io.errors());

  return JSON.parse(io.output()).refusals.map(({ name }) => name.split('/').at(-1));
}
