/**
 * Under each shipped mutation, an unchanged manifest can be applied a second time, and a Pod from before the policy can
 * still be updated. Most of a Pod is immutable, so an apply that drops what a mutation has added is refused.
 * images.cluster.ts has `image-pinning`, which only the function can run.
 */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { parse } from 'yaml';
import { NATIVE_POLICIES } from '../../policies/native.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { listOf } from '../harness/project.ts';
import { APPLY_MODES, POD_SPECS, podFor } from './applied-pods.ts';

const read = (name, file) => readFileSync(`policies/${name}/${file}`, 'utf8');
const MUTATIONS = NATIVE_POLICIES.filter((name) => read(name, 'policy.yaml').includes('kind: MutatingAdmissionPolicy'));

/** The shipped params of these change nothing. */
const PARAMS = {
  'image-mirror': { 'docker.io': 'mirror.example.com/docker' },
  'pull-secrets': { secrets: 'registry' },
};

/** The second applies that are refused, as the policy's README says. */
const REFUSED = {
  'default-resource-requests': ['client-side-nulls'],
  'inject-sidecar': ['client-side-nulls'],
  'pull-secrets': ['client-side-nulls'],
  'secure-defaults': ['client-side-nulls', 'client-side-no-drop', 'server-side-no-drop'],
  'security-context-defaults': ['client-side-nulls'],
};

let cluster: Awaited<ReturnType<typeof borrowCluster>>;
const apply = async (objects, ...flags) =>
  JSON.parse(await cluster.kubectl(['apply', ...flags, '-o', 'json', '-f', '-'], listOf(objects)));

// Each policy is bound to a namespace of its own name, which has a Pod from before.
beforeAll(async () => {
  cluster = await borrowCluster();
  const labels = { 'node-pool': 'fast', team: 'shop' };
  await apply(MUTATIONS.map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } })));
  await apply(MUTATIONS.map((name) => podFor(name, 'older', POD_SPECS.full, { finalizers: ['example.com/hold'] })));

  const bindings = MUTATIONS.map((name) => {
    const binding = parse(read(name, 'binding.yaml'));
    binding.spec.matchResources = { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } } };
    return binding;
  });
  const params = MUTATIONS.filter((name) => read(name, 'binding.yaml').includes('paramRef')).map((name) => {
    const param = parse(read(name, 'params.yaml'));
    return { ...param, data: PARAMS[name] ?? param.data };
  });
  await apply([...params, ...MUTATIONS.map((name) => parse(read(name, 'policy.yaml'))), ...bindings]);
});
afterAll(() => cluster?.stop());

describe.each(MUTATIONS)('%s', (name) => {
  beforeAll(async () => {
    const preview = async (namespace) => {
      const { metadata, spec } = await apply([podFor(namespace, 'probe', POD_SPECS.full)], '--dry-run=server');
      return { labels: metadata.labels, spec };
    };
    const unchanged = await preview('default');
    await vi.waitFor(async () => expect(await preview(name)).not.toEqual(unchanged), { timeout: 60_000 });
  });

  it.each(Object.entries(APPLY_MODES))('a second %s apply changes nothing', async (mode, flags) => {
    const pods = Object.entries(POD_SPECS).map(([shape, spec]) => podFor(name, `${mode}-${shape}`, spec));
    const refused = pods.filter(({ metadata }) => REFUSED[name]?.includes(metadata.name));
    const others = pods.filter((pod) => !refused.includes(pod));
    const specsOf = ({ items }) => items.map(({ spec }) => ({ ...spec, tolerations: new Set(spec.tolerations) }));

    const first = specsOf(await apply(others, ...flags));
    expect(specsOf(await apply(others, ...flags))).toEqual(first);

    for (const pod of refused) {
      await apply([pod], ...flags);
      await expect(apply([pod], ...flags)).rejects.toThrow('is invalid');
      expect(read(name, 'README.md')).toContain('## A second apply');
    }
  });

  it('a Pod from before can change its labels, and lose its finalizer', async () => {
    const patch = JSON.stringify({ metadata: { labels: { tier: 'web' }, finalizers: null } });
    const args = ['-n', name, 'patch', 'pod', 'older', '--type=merge', '-p', patch, '-o', 'json'];

    const { metadata } = JSON.parse(await cluster.kubectl(args));

    expect([metadata.labels, metadata.finalizers]).toEqual([{ app: 'web', tier: 'web' }, undefined]);
  });
});
