import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import type { JsonObject } from '#engine/values';
import {
  creation,
  decide,
  loadCases,
  loadLevel,
  loadPolicy,
  runCase,
  violations,
} from '../conformance/pod-security.ts';
import { VERSIONED_PODS } from '../conformance/versioned-pods.ts';

/** `npm run vectors -- pod-security <file>` runs all. */
const SHARE = 5;

function vectors() {
  const file = new URL('../vectors/pod-security/pods.jsonl.gz', import.meta.url);
  return loadCases(gunzipSync(readFileSync(file)).toString('utf8')).filter((_, index) => index % SHARE === 0);
}

it('the verdicts are those of the Pod Security admission of the API server', () => {
  const cases = vectors();
  expect(cases.length).toBeGreaterThan(800);
  expect(cases.flatMap((one) => runCase(one).map((difference) => ({ id: one.id, ...difference })))).toEqual([]);
});

it.each(VERSIONED_PODS)('%s is at the level %s %s from v1.%i on', (_, level, verdict, minor, pod) => {
  const verdictIn = (version: string) =>
    violations(loadLevel(level, version), creation('pods', pod)).length === 0 ? 'allowed' : 'denied';
  expect(verdictIn(`v1.${minor - 1}`)).not.toBe(verdict);
  expect([`v1.${minor}`, 'latest'].map(verdictIn)).toEqual([verdict, verdict]);
});

it('after secure-defaults, a Pod lacks nothing that the level restricted wants', () => {
  const defaults = loadPolicy('secure-defaults', ['policy', 'binding']);
  const restricted = loadLevel('restricted');
  const pods = vectors().filter(({ row }) => !ROOT_ON_PURPOSE.test(JSON.stringify(row.pod)));
  const lacking = (pod: JsonObject): boolean =>
    decide(restricted, creation('pods', pod)).verdict.warnings.some((text) => text.includes('is not set'));
  expect(pods.filter(({ row }) => lacking(row.pod)).length).toBeGreaterThan(100);
  const changed = pods.map(({ row }) => decide(defaults, creation('pods', row.pod), 'mutate').object ?? row.pod);
  expect(changed.filter(lacking)).toEqual([]);
});

/** A Pod whose author wants root, or all rights. */
const ROOT_ON_PURPOSE = /"privileged":true|"runAsUser":0|CAP_SYS_ADMIN/;

/** The most that one expression may cost in the API server. */
const COST_LIMIT = 1_000_000;

const ALL_IS_WELL = {
  allowPrivilegeEscalation: false,
  runAsNonRoot: true,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
};
const ALL_IS_WRONG = {
  privileged: true,
  capabilities: { add: ['SYS_ADMIN'] },
  seccompProfile: { type: 'Unconfined' },
};

it.each([
  { how: 'all is well', securityContext: ALL_IS_WELL },
  { how: 'all is wrong', securityContext: ALL_IS_WRONG },
])('both levels together cost at most 5 % of the limit for ten containers where $how', ({ securityContext }) => {
  const containers = Array.from({ length: 10 }, (_, index) => ({
    name: `container-${index}`,
    image: 'registry.example.com/app:1',
    ports: [{ containerPort: 80 + index }],
    livenessProbe: { httpGet: { port: 80 } },
    readinessProbe: { httpGet: { port: 80 } },
    securityContext,
  }));
  const volumes = [
    { name: 'tmp', emptyDir: {} },
    { name: 'token', projected: {} },
  ];
  const request = creation('pods', {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web' },
    spec: { containers, volumes },
  });
  const costs = (['baseline', 'restricted'] as const).flatMap((level) =>
    decide(loadLevel(level), request).records.map(({ cost = 0 }) => cost),
  );
  const total = costs.reduce((sum, cost) => sum + cost, 0);
  expect(total).toBeGreaterThan(0);
  expect(total).toBeLessThanOrEqual(0.05 * COST_LIMIT);
});

interface Variable {
  readonly name: string;
  readonly expression: string;
}

it('a rule that both levels have is the same in both', () => {
  const variablesOf = (level: string): readonly Variable[] =>
    parse(readFileSync(new URL(`../../policies/pod-security-${level}/policy.yaml`, import.meta.url), 'utf8')).spec
      .variables;
  const baseline = new Map(variablesOf('baseline').map(({ name, expression }) => [name, expression]));
  const shared = variablesOf('restricted').filter(({ name }) => baseline.has(name) && name !== 'failed');
  expect(shared.length).toBeGreaterThan(10);
  for (const { name, expression } of shared) expect([name, expression]).toEqual([name, baseline.get(name)]);
});
