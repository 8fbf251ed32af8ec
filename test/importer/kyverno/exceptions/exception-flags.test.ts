/** The import activates no PolicyException that Kyverno ignores, and says so if it cannot know. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { manifestOf } from '#compiler/manifest';
import { exceptionFlagsAmong, standingOf } from '#importer/kyverno/exceptions/exception-flags.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { clusterPolicy, document, NEEDS_TEAM } from '../../documents.ts';

const ON = '--enablePolicyException=true';
const controller = (tag, ...args) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'kyverno-admission-controller', namespace: 'kyverno' },
  spec: { template: { spec: { containers: [{ name: 'kyverno', image: `ghcr.io/kyverno/kyverno:${tag}`, args }] } } },
});
const exception = (resources = 'kinds: [Pod]') => ({
  ...document(
    'kyverno.io/v2',
    'PolicyException',
    `exceptions: [{policyName: p, ruleNames: [r]}], match: {any: [{resources: {${resources}}}]}`,
  ),
  metadata: { name: 'mine', namespace: 'shop' },
});
const CLASSIC = exception();
const CEL = { ...CLASSIC, apiVersion: 'policies.kyverno.io/v1' };

it.each([
  ['switched off', CLASSIC, controller('v1.12.0', '--enablePolicyException=false'), 'ignored'],
  ['off by default', CLASSIC, controller('v1.13.0'), 'ignored'],
  ['on by default', CLASSIC, controller('v1.12.5'), 'honoured'],
  ['the default of an unknown version', CLASSIC, controller('latest'), 'unknown'],
  ['all namespaces', CLASSIC, controller('v1.15.2', ON, '--exceptionNamespace=*'), 'honoured'],
  [
    "its own namespace, in Go's other form",
    CLASSIC,
    controller('x', '-enablePolicyException', '-exceptionNamespace', 'shop'),
    'honoured',
  ],
  ['another namespace', CLASSIC, controller('x', ON, '--exceptionNamespace=kyverno'), 'ignored'],
  ['a namespace from a variable', CLASSIC, controller('v1.15.2', ON, '--exceptionNamespace=$(NS)'), 'unknown'],
  ['no namespace', CLASSIC, controller('v1.13.0', ON), 'ignored'],
  ['no namespace, in CEL', CEL, controller('v1.18.0', ON), 'honoured'],
  ['no namespace, in CEL of 1.19.2', CEL, controller('v1.19.2', ON), 'honoured'],
  ['no namespace, in CEL of 1.19.3', CEL, controller('v1.19.3', ON), 'ignored'],
  ['no namespace, in CEL of 1.20.0', CEL, controller('v1.20.0', ON), 'honoured'],
  ['no namespace, in CEL of 1.20.1', CEL, controller('v1.20.1-rc.1', ON), 'ignored'],
  ['no namespace, in CEL of 1.21.0', CEL, controller('v1.21.0', ON), 'ignored'],
  ['no namespace, in CEL of an unknown version', CEL, controller('latest', ON), 'unknown'],
  ['another namespace, in CEL', CEL, controller('v1.17.2', ON, '--exceptionNamespace=a'), 'ignored'],
  ['another namespace, in CEL before 1.17.2', CEL, controller('v1.17.1', ON, '--exceptionNamespace=a'), 'honoured'],
])('%s', (_, object, deployment, kind) => {
  const flags = exceptionFlagsAmong(manifestOf(deployment).documents);
  expect(standingOf(manifestOf(object).documents[0], flags).kind).toBe(kind);
});

async function importInto(folder, objects, ...flags) {
  const [file, out] = [join(folder, 'in.json'), join(folder, 'out')];
  writeFileSync(file, [clusterPolicy(NEEDS_TEAM), ...objects].map((one) => JSON.stringify(one)).join('\n'));
  const { err } = await runPostern(['import', file, '--out', out, ...flags]);
  const isExcepted = readFileSync(join(out, 'p-r/policy.yaml'), 'utf8').includes('mine');
  return { isExcepted, said: err.replace(/\s+/g, ' ') };
}

it.each([
  ['that Kyverno ignores', [CLASSIC, controller('v1.15.2')], false, /because Kyverno ignores it.*delete ClusterPolicy/],
  ['that Kyverno honours', [CLASSIC, controller('v1.12.0')], true, /delete ClusterPolicy/],
  ['for all namespaces, without flags', [CLASSIC], true, /keep ClusterPolicy p: .*PolicyException shop\/mine/],
  [
    'for its own namespace, without flags',
    [exception('kinds: [Pod], namespaces: [shop]')],
    true,
    /delete ClusterPolicy/,
  ],
])('an exception %s', async (_, objects, isExcepted, said) => {
  expect(await importInto(temporaryFolder('flags'), objects)).toEqual({
    isExcepted,
    said: expect.stringMatching(said),
  });
});

it('--update drops an exception only if the flags show that Kyverno ignores it, and remembers them', async () => {
  const folder = temporaryFolder('flags');
  await importInto(folder, [CLASSIC]);

  const after = async (...objects) => (await importInto(folder, objects, '--update')).isExcepted;
  expect([await after(CLASSIC), await after(CLASSIC, controller('v1.15.2')), await after(CLASSIC)]).toEqual([
    true,
    false,
    false,
  ]);
});
