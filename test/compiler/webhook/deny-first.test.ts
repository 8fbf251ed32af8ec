/** `Deny` bindings get webhooks and room before those that only warn or audit. */
import { expect, it } from 'vitest';
import { lintWebhooks } from '#authoring/lint';
import { manifestOf } from '#compiler/manifest';
import { configurationsOf, denyBindingsIn, planRouting, uncoveredBindings } from '#compiler/webhook';
import { viewOf } from '#engine/policy';
import { compile, exception, NOT_BAD, policy } from '../../support/fixtures/manifests.ts';

const ROUTING = 'a'.repeat(24);
const URL = { url: 'https://postern.test/v1/clusters/prod/token' };
const SERVICE = { service: { namespace: 'postern', name: 'postern', path: '/v1/clusters/prod/token' } };

/** For each of so many teams, a policy with a binding for that team's namespaces. */
const forTeams = (count, name, action, label, expression = () => NOT_BAD) =>
  Array.from({ length: count }, (_, index) =>
    policy(`${name}-${index}`, expression(index), {
      binding: {
        validationActions: [action],
        matchResources: { namespaceSelector: { matchLabels: { [label]: `team-${index}` } } },
      },
    }),
  );

/** Also checks that an API server would take the configuration from `kubectl apply`. */
function plan(manifests, options = {}, address = URL) {
  const compiled = compile(manifests);
  const { routing, diagnostics } = planRouting([compiled], { prefilter: true, ...options, ...address });
  const caBundle = 'x'.repeat(((options.caBundleLength ?? 0) * 3) / 4) || undefined;
  const [, { object }] = configurationsOf(routing, { ...address, caBundle, routing: ROUTING });

  expect(JSON.stringify(object).length).toBeLessThan(256 * 1024);
  expect(lintWebhooks(manifestOf(object).documents)).toEqual([]);
  expect(uncoveredBindings(routing, compiled)).toEqual([]);
  return { ...denyBindingsIn(routing, compiled, []), routing, diagnostics };
}

it('warnings take no webhook from a Deny, however many bindings they have', () => {
  const warnings = [...forTeams(12, 'warn', 'Warn', 'team'), ...forTeams(12, 'audit', 'Audit', 'team')];
  expect(plan([...warnings, ...forTeams(1, 'deny', 'Deny', 'env')])).toMatchObject({ total: 1, holding: 1 });
});

it('nor does a Deny that an outage skips anyway', () => {
  const ignoring = forTeams(70, 'ignore', 'Deny', 'team');
  for (const [{ spec }] of ignoring) spec.failurePolicy = 'Ignore';

  expect(plan([...ignoring, ...forTeams(5, 'deny', 'Deny', 'env')])).toMatchObject({ holding: 5 });
});

it.each([
  ['a public certificate', {}, 64],
  ['a private RSA certificate', { caBundleLength: 2_000 }, 32],
  ['failClosed', { failClosed: true, caBundleLength: 1_000 }, 32],
])('with %s, the selectors of many Deny bindings are filtered, also beside warnings', (_, options, count) => {
  const manifests = [
    policy('all'),
    ...forTeams(count, 'deny', 'Deny', 'team'),
    ...forTeams(count, 'warn', 'Warn', 'team'),
  ];
  expect(plan(manifests, options)).toMatchObject({ total: count + 1, holding: count + 1, diagnostics: [] });
});

it('beyond the limit, the plan names it as the cause', () => {
  const { holding, diagnostics } = plan([policy('all'), ...forTeams(70, 'deny', 'Deny', 'team')]);

  expect(holding).toBe(65);
  expect(diagnostics).toMatchObject([
    { code: 'not-filtered', help: expect.stringContaining('these webhooks have 64') },
  ]);
});

it('a long chain of certificates leaves room for fewer', () => {
  expect(plan(forTeams(64, 'deny', 'Deny', 'team'), { caBundleLength: 6_000 }).holding).toBe(14);
});

it('the path of a Service stays valid', () => {
  expect(
    plan([policy('all'), ...forTeams(32, 'deny', 'Deny', 'team')], { caBundleLength: 1_000 }, SERVICE).holding,
  ).toBe(15);
});

it('without a prefilter there are no further webhooks', () => {
  expect(plan(forTeams(32, 'deny', 'Deny', 'team'), { prefilter: false }).routing.entries).toHaveLength(8);
});

it('the long conditions of warnings take no room from those of a Deny in another webhook', () => {
  const long = (index) => `!object.metadata.name.contains('${String(index).repeat(40_000)}')`;
  const warnings = forTeams(5, 'warn', 'Warn', 'team', long);
  const denials = [6, 7].map((index) => policy(`deny-${index}`, long(index)));

  expect(plan([...warnings, ...denials])).toMatchObject({ total: 2, holding: 2 });
});

it('a binding does not hold if its exceptions had to be widened to the whole policy', () => {
  const spec = { policies: ['excepted'], namespaces: ['shop'], expires: '2099-01-01' };
  const view = viewOf(compile([policy('excepted'), policy('strict', 'false'), exception('shop', spec)]), { now: 0 });
  const { routing } = planRouting([view], { prefilter: true });
  expect(denyBindingsIn(routing, view, []).holding).toBe(2);

  routing.entries[0].prefilter.exact.widened = 'policies';
  expect(denyBindingsIn(routing, view, []).holding).toBe(1);
});
