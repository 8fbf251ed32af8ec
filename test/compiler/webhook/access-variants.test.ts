/** The webhooks that carry the answers of access checks ask what the policy asks. */
import { expect, it } from 'vitest';
import { configurationsOf, planRouting, uncoveredBindings } from '#compiler/webhook';
import { accessVariants, carriedBy } from '#compiler/webhook/access-variants.ts';
import { admit, loadPolicies, NO_FACTS } from '#engine/policy';
import { unbounded } from '#engine/values';
import { carriedAccess, parseCaller, policiesOfEntry } from '#engine/webhook';
import { accessWarnings } from '#fleet/operations/render/access-warnings.ts';
import { compile, mutation, object, policy, requestOf } from '../../support/fixtures/manifests.ts';
import { CARRIED_CHECKS } from './carried-checks.ts';
import { boundOf } from './fixtures.ts';

const REQUEST = requestOf(object('ConfigMap', 'web', 'shop', { data: { class: 'fast' } }));
const may = (verb) => `authorizer.requestResource.check('${verb}').allowed()`;

function plan(manifests, options = {}) {
  const compiled = compile(manifests);
  const { routing } = planRouting([compiled], { carriesAccess: true, ...options });
  const configurations = configurationsOf(routing, { url: 'https://postern.test', routing: 'ab' });
  const webhooks = configurations.flatMap(({ object }) => object.webhooks);
  return { compiled, routing, webhooks, warnings: accessWarnings(routing, compiled) };
}

const run = (compiled, facts = NO_FACTS, request = REQUEST) =>
  admit(loadPolicies(compiled), 'validate', request, facts, unbounded());

/** What the function says to a call of a webhook, with no other facts than those of its URL. */
function verdictThrough({ clientConfig }, compiled) {
  const { entry } = parseCaller(clientConfig.url.split('/').at(-1));
  const policies = policiesOfEntry(compiled, 'validate', entry);
  const access = carriedAccess(policies, 'validate', entry)?.(REQUEST) ?? new Map();
  return run(policies, { ...NO_FACTS, access }).verdict?.allowed;
}

it.each(CARRIED_CHECKS)('the condition for %s asks the same question, and its URL carries the answer', (check) => {
  const { compiled, webhooks, warnings } = plan([policy('p', `${check}.allowed()`)]);
  const [refused, allowed] = webhooks.map(({ matchConditions }) => matchConditions.at(-1).expression);

  expect(refused).toBe(`!${allowed}`);
  expect(run(compile([policy('condition', allowed)])).access).toEqual(run(compiled).access);
  expect(webhooks.map((webhook) => verdictThrough(webhook, compiled))).toEqual([false, true]);
  expect(warnings).toEqual([]);
});

it.each([[undefined], [null], ['text'], [['list']], [{ class: 1 }], [{ class: null }]])(
  'the condition for a field does not fail when its parent is %j',
  (data) => {
    const { webhooks } = plan([
      policy('p', "authorizer.requestResource.name(object.data.class).check('use').allowed()"),
    ]);
    const condition = compile([policy('condition', webhooks[1].matchConditions.at(-1).expression)]);
    const request = JSON.parse(JSON.stringify({ ...REQUEST, object: { ...REQUEST.object, data } }));
    expect(run(condition, NO_FACTS, request).access).toMatchObject([{ resource: { name: '' } }]);
  },
);

it('two checks give four webhooks, and other policies keep the first webhook', () => {
  const { compiled, routing, webhooks } = plan([policy('a', `${may('use')} && !${may('bind')}`), policy('plain')]);

  expect(webhooks[0].name).toBe('validation.policy.admission.k8s.io');
  expect(webhooks.map((webhook) => verdictThrough(webhook, compiled))).toEqual([true, false, true, false, false]);
  expect(webhooks[2].matchConditions.map(({ expression }) => expression.startsWith('!'))).toEqual([false, true]);
  expect(uncoveredBindings(routing, compiled)).toEqual([]);
});

it('a revision that asks for another right needs new webhooks, which then cover both', () => {
  const [before, after] = ['use', 'bind'].map((verb) => compile([policy('p', may(verb))]));
  const routingOf = (...sets) => planRouting(sets, { carriesAccess: true }).routing;

  expect(uncoveredBindings(routingOf(before), after)).toEqual(['p']);
  expect([before, after].flatMap((view) => uncoveredBindings(routingOf(after, before), view))).toEqual([]);
});

it('policies without checks, or with a check as a whole match condition, get the same webhooks as in other clusters', () => {
  const manifests = [
    policy('plain'),
    policy('p', 'false', { spec: { matchConditions: [{ name: 'c', expression: may('use') }] } }),
  ];
  expect(plan(manifests)).toMatchObject({ webhooks: plan(manifests, { carriesAccess: false }).webhooks, warnings: [] });
});

const validations = (verbs) => [...verbs].map((verb) => ({ expression: may(verb) }));
const conditions = (verbs) => [...verbs].map((name) => ({ name, expression: may(name) }));

it.each([
  ['a computed verb', policy('p', 'authorizer.requestResource.check(object.metadata.name).allowed()'), 1],
  [
    'a check in a loop',
    policy('p', "object.data.all(k, authorizer.requestResource.name(k).check('use').allowed())"),
    1,
  ],
  ['the reason of a decision', policy('p', "authorizer.requestResource.check('use').reason() == ''"), 1],
  ['a check that fails', policy('p', "authorizer.path(' ').check('get').allowed()"), 1],
  [
    'an invalid service account',
    policy('p', "authorizer.serviceAccount('A', 'b').path('/').check('get').allowed()"),
    1,
  ],
  [
    'a field that a patch can change',
    mutation('p', "string(authorizer.requestResource.name(object.data.a).check('use').allowed())"),
    1,
  ],
  ['a fourth check', policy('p', '', { spec: { validations: validations('abcd') } }), 8],
  [
    'more than a webhook may cost',
    policy('p', '', { spec: { validations: validations('ab'), matchConditions: conditions('xyz') } }),
    2,
  ],
  ['a cluster without match conditions', policy('p', may('use')), 1, { kubernetes: '1.25' }],
])('the plan names a policy that webhooks cannot answer for: %s', (_, manifests, count, options = {}) => {
  const { webhooks, warnings } = plan([manifests], options);
  expect(webhooks).toHaveLength(count);
  expect(warnings).toMatchObject([{ message: expect.stringContaining('`p`'), help: expect.stringContaining('RBAC') }]);
});

it('a check in a comment or a string brings no warning, and hides none', () => {
  const warningsFor = (expression) => plan([policy('asks', expression)]).warnings.map(({ code }) => code);
  const computed = 'authorizer.requestResource.check(object.data.class).allowed()';

  expect(warningsFor(`${may('get')} && '.check(' != '' // .check(verb)`)).toEqual([]);
  expect(warningsFor(`${computed} // ${may('get')}`)).toEqual(['unknown-right']);
});

it('the variants of two checks begin with "no", and the first check changes fastest', () => {
  const variants = accessVariants(['a', 'b']).map(({ word, conditions }) => [
    word,
    ...conditions.map(({ name, expression }) => `${name} ${expression}`),
  ]);

  expect(variants).toEqual([
    ['access-00', 'postern/access-1 !a', 'postern/access-2 !b'],
    ['access-10', 'postern/access-1 a', 'postern/access-2 !b'],
    ['access-01', 'postern/access-1 !a', 'postern/access-2 b'],
    ['access-11', 'postern/access-1 a', 'postern/access-2 b'],
  ]);
});

it.each([
  { asks: 'x', conditions: 1, carried: 3 },
  { asks: 'x', conditions: 3, carried: 1 },
  { asks: 'x', conditions: 5, carried: 0 },
  { asks: undefined, conditions: 0, carried: 0 },
])(
  'beside $conditions checks in conditions, an entry that asks $asks carries $carried of three',
  ({ asks, conditions, carried }) => {
    const bound = boundOf(policy('a', ['get', 'list', 'watch'].map(may).join(' && ')));

    expect(carriedBy({ scope: { asks }, checks: { access: Array(conditions) }, bound })).toHaveLength(carried);
  },
);

it('an argument from the request needs only a test of its presence', () => {
  const bound = boundOf(policy('a', "authorizer.group('').resource('pods').name(request.name).check('get').allowed()"));

  expect(carriedBy({ scope: { asks: 'x' }, checks: { access: [] }, bound })).toEqual([
    'authorizer.group("").resource("pods").name(has(request.name) ? request.name : "").check("get").allowed()',
  ]);
});
