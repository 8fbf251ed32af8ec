import { expect, it } from 'vitest';
import { parseProbeReport } from '#runtime/admission';
import { FactError } from '#runtime/facts';
import { OldSourceError } from '#runtime/serve/decider/old-facts.ts';
import { answerProbe } from '#runtime/serve/decider/probe.ts';
import { review } from '../../../support/fixtures/served.ts';

const REPORT = { cluster: 'prod', routing: 'r', revision: 1, digest: 'd' };
const NO_FACTS = { namespaces: new Map(), params: new Map(), access: new Map() };
const NAMESPACES = { namespaces: true, access: false, params: [] };
const BOTH = { ...NAMESPACES, access: true };
const MAPS = { apiVersion: 'v1', kind: 'ConfigMap', resource: 'configmaps' };

async function reportOf({ source, text = review(), ...task }) {
  const { response } = JSON.parse((await answerProbe({ report: REPORT, ...task }, text, source, 'shop')).body);
  expect(response.allowed).toBe(true);
  return parseProbeReport(response.warnings.join('\n'));
}

/** A source that has these errors for namespaces and for anything else. */
const failing = (ofNamespaces, ofOthers) => ({
  async answer({ namespaces }) {
    const error = namespaces.length > 0 ? ofNamespaces : ofOthers;
    return error ? Promise.reject(error) : NO_FACTS;
  },
});
const answering = (kind, fact) => ({ answer: async () => ({ ...NO_FACTS, [kind]: new Map([['a', fact]]) }) });
const DOWN = new FactError('unavailable', 'down');
const OLD = new OldSourceError('stale', 'old (source "namespaces")');
const REFUSAL =
  "an instance of the function refuses the store's snapshot, because its date 1970-01-01T00:00:00.000Z is before that of the one in use";

it.each([
  { name: 'no facts are needed', source: failing(DOWN), refused: { time: 0 }, says: {} },
  { name: 'all are there', scope: BOTH, source: failing(), says: {} },
  {
    name: 'an object is absent',
    scope: NAMESPACES,
    source: answering('namespaces', { kind: 'absent', message: 'x' }),
    says: {},
  },
  { name: 'the cluster has none', scope: NAMESPACES, says: { facts: 'the cluster has no facts' } },
  {
    name: 'a look-up is unknown',
    scope: NAMESPACES,
    source: answering('objects', { kind: 'unknown', message: 'why' }),
    says: { facts: 'why (source "namespaces")' },
  },
  {
    name: 'one source of two fails',
    scope: BOTH,
    source: failing(undefined, DOWN),
    says: { facts: 'down (source "RBAC")' },
  },
  { name: 'all sources fail', scope: BOTH, source: failing(DOWN, DOWN), says: { facts: 'down' } },
  {
    name: 'two sources of three fail',
    scope: { ...BOTH, params: [MAPS] },
    source: failing(undefined, DOWN),
    says: { facts: 'down (source "ConfigMap params (v1)"); down (source "RBAC")' },
  },
  { name: 'a source is old', scope: BOTH, source: failing(OLD), says: { facts: OLD.message, old: true } },
  { name: 'one is old and one fails', scope: BOTH, source: failing(OLD, DOWN), says: { facts: OLD.message } },
  {
    name: 'a snapshot is refused',
    scope: BOTH,
    source: failing(),
    refused: { time: 0 },
    says: { facts: REFUSAL, old: true },
  },
  {
    name: 'that and a failure',
    scope: BOTH,
    source: failing(DOWN, DOWN),
    refused: { time: 0 },
    says: { facts: `${REFUSAL}; down` },
  },
  { name: 'there are attestors', hasAttestors: true, says: { attestors: true } },
])('a probe is admitted with its report, if $name', async ({ name: _, says, ...task }) => {
  expect(await reportOf(task)).toEqual({ ...REPORT, format: 12, ...says });
});

it('a probe tries each fact of the scope, in a namespace that the cluster has unless the policy names one', async () => {
  const tried = [];
  async function answer({ namespaces, params, objects = [], access }) {
    tried.push(
      ...namespaces,
      ...access,
      ...[...params, ...objects].map(({ resource, namespace, name }) => ({ resource, namespace, name })),
    );
    return NO_FACTS;
  }

  const params = [
    { ...MAPS, namespaced: true },
    { ...MAPS, namespaced: true, namespace: 'ops' },
    { resource: 'nodes' },
  ];
  const lookups = [
    { resource: 'pods', verb: 'get', namespaced: true },
    { resource: 'nodes', verb: 'list' },
  ];
  await reportOf({ scope: { namespaces: false, access: false, params, lookups }, source: { answer } });

  expect(tried).toEqual([
    { resource: 'configmaps', namespace: 'shop' },
    { resource: 'configmaps', namespace: 'ops' },
    { resource: 'nodes' },
    { resource: 'pods', namespace: 'shop', name: 'postern-probe' },
    { resource: 'nodes' },
  ]);
});

it('a probe passes neither a bad review nor a bug', async () => {
  expect(await answerProbe({ report: REPORT }, '{', undefined)).toMatchObject({
    kind: 'error',
    rejection: { code: 400 },
  });
  await expect(reportOf({ scope: BOTH, source: failing(new TypeError('a bug')) })).rejects.toThrow('a bug');
});
