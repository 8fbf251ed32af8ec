import { expect, it } from 'vitest';
import { failModeOf, filterIn, subjectsOf } from '#compiler/webhook/subjects.ts';
import { compile, mutation, policy } from '../../support/fixtures/manifests.ts';
import { boundOf, entry, has, is, NAME, rule, SETTINGS, where } from './fixtures.ts';

const on = (name, fields) => policy(name, undefined, where(fields));
const subjectsIn = (manifests, more) => subjectsOf(entry(more), compile(manifests), SETTINGS.excluded);

it.each([
  ['each binding that can match', undefined, ['both', 'pods']],
  ['the same for namespaced objects', { scope: 'Namespaced' }, ['both', 'pods']],
  ['only those for objects without a namespace', { scope: 'Cluster' }, ['both']],
])('an entry has %s', (_, share, names) => {
  const manifests = [
    on('both', { rules: [rule('pods'), rule('nodes')] }),
    on('pods', { rules: [rule('pods')] }),
    on('system', { namespaces: [is(NAME, 'kube-system')] }),
  ];

  expect(subjectsIn(manifests, { share }).map(({ binding }) => binding.name)).toEqual(names);
});

it.each([
  ['nothing of a plain rule, nor the match conditions', { conditions: ['!request.dryRun'] }, /^true$/],
  [
    'a wildcard, in any version',
    { rules: [rule('*', { apiGroups: ['apps'] })] },
    /^request.resource.group == 'apps' && !has\(request.subResource\)$/,
  ],
  [
    'names and selectors',
    { rules: [rule('pods', { resourceNames: ['web'] })], namespaces: [is(NAME, 'shop')], objects: [has('app')] },
    /'web'.*'shop'.*'app' in/,
  ],
])('the selector of a subject tests %s', (_, fields, pattern) => {
  expect(subjectsIn(on('a', fields))[0].selectors[0].condition).toMatch(pattern);
});

const ALL = ['actions', 'denial'];

it.each([
  ['a denial in a closed entry', on('a'), 'Fail', { closes: ALL, closesIfFiltered: ALL }],
  ['a denial in an open entry', on('a'), 'Ignore', { closes: [], closesIfFiltered: ALL }],
  [
    'a denial that ignores errors',
    on('a', { failurePolicy: 'Ignore' }),
    'Ignore',
    { closes: [], closesIfFiltered: [] },
  ],
  ['a warning', on('a', { actions: ['Warn'] }), 'Fail', { closes: [], closesIfFiltered: ['denial'] }],
  ['a patch in a closed entry', mutation('a'), 'Fail', { closes: ALL, closesIfFiltered: ALL }],
  ['a patch in an open entry', mutation('a'), 'Ignore', { closes: [], closesIfFiltered: [] }],
])('what fails closed of %s', (_, manifests, failurePolicy, expected) => {
  expect(failModeOf(boundOf(manifests)[0], entry({ webhook: { failurePolicy } }))).toEqual(expected);
});

it.each([
  ['its own version', ['v2'], false],
  ['other versions too', ['*'], true],
])('whether the filter has an obstacle if the webhook gets %s', (_, apiVersions, hasObstacle) => {
  const scalers = rule('horizontalpodautoscalers', { apiGroups: ['autoscaling'], apiVersions: ['v2'] });
  const compiled = compile(policy('a', 'object.spec.maxReplicas < 5', where({ rules: [scalers] })));
  const sending = entry({ webhook: { rules: [{ ...scalers, apiVersions }] } });

  expect(filterIn(sending, subjectsOf(sending, compiled, [])[0], compiled).obstacle !== undefined).toBe(hasObstacle);
});
