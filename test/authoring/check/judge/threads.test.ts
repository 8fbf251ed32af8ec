import { expect, it } from 'vitest';
import { openTargets, readPolicies } from '#authoring/check';
import { judgeAll } from '#authoring/check/judge/judge-all.ts';
import { testIo } from '../../../support/fake-io.ts';

const OF_1_31 =
  '{"apiVersion": "flowcontrol.apiserver.k8s.io/v1beta3", "kind": "FlowSchema", "metadata": {"name": "a"}}';
const pod = (_: unknown, index: number) =>
  index % 7 === 0
    ? `{"kind": "Pod"}\n${OF_1_31}`
    : `{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p${index}"}, "spec": {"priority": 1.0, "hostPID": ${index % 2 === 0}, "containers": [], "typo": 1}}`;

async function run(threads: number, built = testIo().built) {
  const io = { ...testIo(Array.from({ length: 300 }, pod).join('\n')), built };
  const policies = await readPolicies(['policies/host-namespaces'], { exclude: [], kubernetes: '1.31' }, io);
  const targets = await openTargets({ paths: ['-'], exclude: [], old: [], user: undefined, groups: [] }, [], io);
  const results = [];
  for await (const batch of judgeAll(targets, policies, io, { threads, after: 1 })) results.push(...batch);
  return { results, notes: io.errors().split('\n').sort() };
}

it('threads give the same results in the same order, and the same notes', { timeout: 120_000 }, async () => {
  const alone = await run(0);
  expect(new Set(alone.results.map(({ result }) => result))).toEqual(new Set(['skipped', 'allowed', 'warned']));
  expect(await run(2)).toEqual(alone);
});

it('the main thread takes over the objects of a thread that fails', { timeout: 120_000 }, async () => {
  expect(await run(1, new URL('missing/', import.meta.url))).toEqual(await run(0));
});
