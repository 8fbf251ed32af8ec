/** `postern add --workloads`: a team denies at the Deployment. */
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { VALIDATING } from '../../policies/all-denying.ts';
import { object, requestOf } from '../../support/fixtures/manifests.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const SPLIT = VALIDATING.filter((name) => readFileSync(`policies/${name}/deny.yaml.off`, 'utf8').includes('Warn'));

let folder = '';
beforeEach(() => {
  folder = temporaryFolder('workloads');
});

async function run(args, input = '') {
  const { code, out, err } = await runPostern(args, { stdin: input });
  return { code, text: out + err };
}
const add = (...args) => run(['add', ...args, '--to', folder]);
const bindingOf = (name) => readFileSync(join(folder, name, 'binding.yaml'), 'utf8');

function deployment(image, replicas = 3) {
  const container = { name: 'web', image, ports: [{ containerPort: 80 }], securityContext: { privileged: true } };
  const env = [
    { name: 'PASSWORD', value: 'x' },
    { name: 'TOKEN', valueFrom: { secretKeyRef: { name: 'a', key: 'b' } } },
  ];
  const spec = { hostNetwork: true, priorityClassName: 'system-node-critical', containers: [{ ...container, env }] };
  const metadata = { name: 'web', namespace: 'default' };
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { replicas, template: { metadata: {}, spec } } };
}

function update(oldObject, changed) {
  const request = { ...requestOf(changed), operation: 'UPDATE', oldObject };
  const review = { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', request };
  return run(['eval', '-f', folder, '-'], JSON.stringify(review));
}

it.each([
  [['--deny'], 0],
  [['', '--enforce'], 0],
  [['--deny', '--enforce'], 0],
  [['--deny --workloads'], 1],
  [['', '--enforce --workloads'], 1],
  [['--deny', '--enforce --workloads', '--enforce --workloads', '--enforce', '--update'], 1],
])('after %j, `kubectl set image` to a bad one gets the exit code %d, as the message says', async (steps, code) => {
  const said = [];
  for (const flags of steps) said.push((await add('latest-tag', ...flags.split(' ').filter(Boolean))).text);

  expect((await update(deployment('web:1'), deployment('web:latest'))).code).toBe(code);
  expect(said.at(-1).includes('workloads only get a warning')).toBe(code === 0);
});

it('in every policy it leaves no binding that warns, the tests pass, and an older violator scales', async () => {
  expect((await add(...SPLIT, '--deny', '--workloads')).text).not.toMatch(/not checked|nothing was written/);

  expect(SPLIT.filter((name) => /warn/i.test(bindingOf(name)))).toEqual([]);
  expect(await run(['test', folder])).toEqual({ code: 0, text: expect.any(String) });
  for (const replicas of [0, 2, 5]) {
    const { code, text } = await update(deployment('web:latest'), deployment('web:latest', replicas));
    expect(code, text).toBe(0);
  }
});

it('a copy of Pod Security that is switched later lets an older violator scale, and denies its new image', async () => {
  await add('pod-security-baseline');
  await add('pod-security-baseline', '--enforce', '--workloads');

  expect((await update(deployment('web:1'), deployment('web:1', 0))).code).toBe(0);
  expect((await update(deployment('web:1'), deployment('web:2'))).code).toBe(1);
  expect((await run(['lint', folder])).text).not.toMatch(/^warning|^error/m);
});

it("the team's own bindings, comments and line ends stay", async () => {
  await add('latest-tag', '--deny');
  const own = `---\n# Ours.\n${readFileSync('policies/latest-tag/binding.yaml', 'utf8').replace('latest-tag', 'dev-workloads')}`;
  writeFileSync(join(folder, 'latest-tag/binding.yaml'), (bindingOf('latest-tag') + own).replaceAll('\n', '\r\n'));

  await add('latest-tag', '--enforce', '--workloads');

  expect(bindingOf('latest-tag').match(/Deny|Warn/g)).toEqual(['Deny', 'Deny', 'Warn']);
  expect(bindingOf('latest-tag')).toContain(own.replaceAll('\n', '\r\n'));
});

it.each([[[]], [['--update']]])('with %j it is bad input', async (flags) => {
  expect(await add('latest-tag', '--workloads', ...flags)).toMatchObject({
    code: 2,
    text: expect.stringContaining('--deny or --enforce'),
  });
});

it.each([
  ['pod-security-restricted', 'secure-defaults', [false, true]],
  // This policy denies a new workload also without the flag.
  ['image-digests', 'image-pinning', [true, true]],
  ['pod-security-baseline', 'secure-defaults', [false, false]],
  ['latest-tag', 'default-resource-requests', [false, false]],
])(
  '`lint` warns that %s denies what %s repairs, without and with the flag: %j',
  async (policy, mutation, [before, after]) => {
    const warns = async () => (await run(['lint', folder])).text.includes(`\`${mutation}\` would repair`);
    await add(policy, mutation, '--deny');
    writeFileSync(join(folder, 'attestor.yaml'), readFileSync('policies/image-pinning/test/attestor.yaml.off'));
    expect(await warns()).toBe(before);

    const { text } = await add(policy, '--enforce', '--workloads');
    expect([await warns(), text.includes(`\`${mutation}\` would repair`)]).toEqual([after, after]);
  },
);

it('`lint` names each shipped pair in which a mutation repairs the Pods, and no other', async () => {
  const mutations = SHIPPED_NAMES.filter((name) => !VALIDATING.includes(name));
  await add(...VALIDATING, ...mutations, '--deny', '--workloads');
  writeFileSync(join(folder, 'attestor.yaml'), readFileSync('policies/image-pinning/test/attestor.yaml.off'));
  const mirrors = object('ConfigMap', 'image-mirror', 'kube-system', { data: { 'quay.io': 'registry.example.com' } });
  writeFileSync(join(folder, 'image-mirror/params.yaml'), JSON.stringify(mirrors));

  const { diagnostics } = JSON.parse((await run(['lint', folder, '-o', 'json'])).text);
  const pairs = diagnostics
    .filter(({ code }) => code === 'denied-before-mutation')
    .map(({ message, place }) => `${/`(.+)`/.exec(message)[1]} repairs ${basename(dirname(place.file))}`);
  expect(pairs.sort()).toEqual([
    'default-resource-requests repairs resource-limits',
    'image-mirror repairs image-registries',
    'image-pinning repairs image-digests',
    'image-pinning repairs latest-tag',
    'secure-defaults repairs pod-security-restricted',
    'security-context-defaults repairs pod-security-restricted',
  ]);
});
