/** Slips in look-ups. */
import { expect, it } from 'vitest';
import { policy } from '../../../support/fixtures/manifests.ts';
import { compilationOf, shipped } from '../../../support/images/documents.ts';

const LIST = "resource.List('networking.k8s.io/v1', 'ingresses', '')";
const by = (field) => `resource.ListBy('networking.k8s.io/v1', 'ingresses', '', ${field}, ['a'])`;
const apps = (resource) => `resource.List('apps/v1', '${resource}', '').items`;
const said = (documents) =>
  compilationOf(documents).diagnostics.map(({ severity, message, help }) => `${severity}: ${message}; ${help}`);

it.each([
  ['the size of a list without `.items`', `size(${LIST}) > 0`, /^warning: .* without `.items`/],
  ['a loop over a list without `.items`', `${LIST}.exists(one, has(one.spec))`, /without `.items`/],
  ['a comparison of a list without `.items`', `${LIST} != []`, /without `.items`/],
  ['a misspelt `.items`', `has(${LIST}.item)`, /without `.items`/],
  ['`ListBy` without `.items`', `size(${by("'spec.rules[*].host'")}) == 0`, /ListBy\(…\)` is used without `.items`/],
  [
    'a misspelt field of an item',
    `${LIST}.items.all(one, !has(one.spec.rule))`,
    /^warning: .*Ingress has no field `spec.rule`; did you mean `rules`/,
  ],
  [
    'a misspelt field in a nested list',
    `${LIST}.items.all(one, one.spec.rules.all(r, r.?hots.orValue('') == ''))`,
    /no field `spec.rules\[\*\].hots`/,
  ],
  [
    'a misspelt field of one object',
    "!has(resource.Get('v1', 'pods', 'a', 'b').metadata.lables.x)",
    /Pod has no field `metadata.lables`/,
  ],
  [
    'a misspelt field in the path of `ListBy`',
    `${by("'spec.rules[*].hots'")}.items == []`,
    /^error: .*did you mean `host`/,
  ],
  ['a path through a list without `[*]`', `${by("'spec.rules.host'")}.items == []`, /^error: .*`spec.rules` is a list/],
  [
    'a path that ends at a list of objects',
    `${by("'spec.rules'")}.items == []`,
    /^error: .*is not a string, an integer or a boolean/,
  ],
  ['a path with an index', `${by("'spec.rules[0].host'")}.items == []`, /^error: .*string literal with a path/],
  ['a path that is no literal', `${by('request.name')}.items == []`, /^error: .*string literal with a path/],
])('reports %s', (_, expression, text) => {
  expect(said(policy('p', expression))).toEqual([expect.stringMatching(text)]);
});

it.each([
  `${LIST}.items.map(one, one.spec.rules).flatten().all(r, r.host != '')`,
  `${LIST}.items.all(one, 'a' in one.spec.tls[0].hosts && size(one.metadata.name) > 1 && one.kind != one.metadata.labels.any)`,
  `(${apps('deployments')} + ${apps('statefulsets')}).all(one, !has(one.spec.volumeClaimTemplates))`,
  `${by("'spec.tls[*].hosts'")}.items == []`,
])('no slip: %s', (expression) => {
  expect(said(policy('p', expression))).toEqual([]);
});

it.each(['unique-ingress-hosts', 'drainable-budgets', 'protect-pods-from-exec'])(
  'reports no slip in the shipped policy %s',
  (name) => {
    expect(said(shipped(name))).toEqual([]);
  },
);
