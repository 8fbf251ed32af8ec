/**
 * The warnings for types are among those that a cluster writes to `status.typeChecking`. The cluster has more: it also warns of
 * correct expressions.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { compilePolicies } from '#compiler/compile';
import { loadManifests } from '#compiler/manifest';
import { type JsonObject, objectAt, stringAt } from '#engine/values';
import { TYPE_CASES, typeCaseManifest, WIDGET_DEFINITION } from '../../compiler/compile/type-cases.ts';
import { WITHOUT_VECTORS } from '../../support/outside-vectors.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { type Cluster, startCluster } from '../harness/cluster.ts';
import { soon } from '../harness/soon.ts';
import { publishedCases, shippedCases } from './policy-cases.ts';

let cluster: Cluster;
let checker: ChildProcess;
beforeAll(async () => {
  const programs = inject('programs');
  cluster = await startCluster(programs);
  await cluster.kubectl(['apply', '-f', '-'], WIDGET_DEFINITION);
  await cluster.kubectl(['wait', '--for=condition=Established', 'crd/widgets.example.com']);
  // The checker reads the schema of the kind, which the API server publishes a moment later.
  await soon(async () =>
    expect(await cluster.kubectl(['get', '--raw', '/openapi/v3/apis/example.com/v1'])).toContain('Widget'),
  );
  checker = spawn(join(programs, 'type-checker'), [`--kubeconfig=${cluster.kubeconfig}`], { stdio: 'ignore' });
});
afterAll(async () => {
  checker?.kill('SIGKILL');
  await cluster?.stop();
});

interface Checked {
  readonly metadata: { readonly name: string };
  readonly status?: {
    readonly observedGeneration?: number;
    readonly typeChecking?: {
      readonly expressionWarnings?: readonly { readonly fieldRef: string; readonly warning: string }[];
    };
  };
}

/** Creates policies. Resolves to the warnings of the cluster: `<policy> <field>` → text. */
async function nativeWarnings(policies: readonly string[], label: string): Promise<ReadonlyMap<string, string>> {
  await cluster.kubectl(['apply', '--server-side', '-f', '-'], policies.join('\n---\n'));
  const checked = await soon(async () => {
    const text = await cluster.kubectl(['get', 'validatingadmissionpolicies', '-l', label, '-o', 'json']);
    const { items }: { readonly items: readonly Checked[] } = JSON.parse(text);
    expect(items.every(({ status }) => status?.observedGeneration)).toBe(true);
    return items;
  });
  return new Map(
    checked.flatMap(({ metadata, status }) =>
      (status?.typeChecking?.expressionWarnings ?? []).map(
        ({ fieldRef, warning }) => [`${metadata.name} ${fieldRef}`, warning] as const,
      ),
    ),
  );
}

/** The warnings for types: `<policy> <field>` → the API server's text of each. */
function ownWarnings(text: string): ReadonlyMap<string, readonly string[]> {
  const { documents } = loadManifests([{ name: 'policies', text }]);
  const found = new Map<string, string[]>();
  for (const document of documents.filter(({ kind }) => kind === 'ValidatingAdmissionPolicy')) {
    const definitions = documents.filter(({ kind }) => kind === 'CustomResourceDefinition');
    for (const { code, field = '', upstream = '' } of compilePolicies([document, ...definitions]).diagnostics) {
      // the API server checks no other fields
      if (!TYPE_CODES.includes(code) || !field.startsWith('spec.validations')) continue;
      const key = `${document.name} ${field}`;
      found.set(key, [...(found.get(key) ?? []), upstream]);
    }
  }
  return found;
}

const TYPE_CODES = ['unknown-object-field', 'object-type'];

/** The parts of a warning: one for each fault, without the kind. */
function faults(warning: string): readonly string[] {
  return warning.split(/^(?=ERROR: )|^\S+, Kind=\w+: /m).flatMap((part) => part.trim() || []);
}

function expectAmong(native: ReadonlyMap<string, string>, own: ReadonlyMap<string, readonly string[]>): void {
  for (const [key, texts] of own) {
    for (const fault of texts.flatMap(faults))
      expect([key, faults(native.get(key) ?? '')]).toEqual([key, expect.arrayContaining([fault])]);
  }
}

describe('expressions', () => {
  const cases = Object.entries(TYPE_CASES).map(([name, one], index) => ({ name, one, id: `type-${index}` }));
  let native: ReadonlyMap<string, string>;
  beforeAll(async () => {
    const policies = cases.map(({ one, id }) => labelled(typeCaseManifest(one, id), 'expressions'));
    native = await nativeWarnings(policies, 'of=expressions');
  });

  it.each(cases)('$name', ({ one, id }) => {
    const text = `${typeCaseManifest(one, id)}---${WIDGET_DEFINITION}`;
    expect(native.has(`${id} spec.validations[0].expression`)).toBe(Boolean(one.warning ?? one.falseAlarm));
    expectAmong(native, ownWarnings(text));
  });
});

const SETS = [
  ['shipped', shippedCases()],
  ['published', publishedCases().filter((_, index) => RUNS_ALL || index % 4 === 0)],
] as const;

it.for(SETS)('%s policies', async ([set, cases], { skip }) => {
  skip(cases.length === 0, WITHOUT_VECTORS);
  const accepted: JsonObject[] = [];
  for (const one of cases) {
    const policies = one.policies.filter((policy) => stringAt(policy, 'kind') === 'ValidatingAdmissionPolicy');
    const text = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: policies });
    if (compilePolicies(loadManifests([{ name: 'policies', text }]).documents).compiled) accepted.push(...policies);
  }
  const policies = accepted.map((policy) => {
    const metadata = { ...objectAt(policy, 'metadata'), labels: { of: set } };
    return JSON.stringify({ ...policy, metadata });
  });
  const native = await nativeWarnings(policies, `of=${set}`);
  expectAmong(native, ownWarnings(policies.join('\n---\n')));
});

function labelled(text: string, of: string): string {
  const [policy = ''] = text.split('---');
  return policy.replace('metadata: {', `metadata: {labels: {of: ${of}}, `);
}
