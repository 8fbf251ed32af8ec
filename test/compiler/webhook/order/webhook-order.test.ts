import { expect, it } from 'vitest';
import { inWebhookOrder } from '#compiler/webhook/order/webhook-order.ts';
import { compile, mutation } from '../../../support/fixtures/manifests.ts';
import { is, rule, where, withBinding } from '../fixtures.ts';

const on = (name, fields) => mutation(name, undefined, where(fields));
const AGAIN = { reinvocationPolicy: 'IfNeeded' };
const PROD = { namespaces: [is('env', 'prod')] };

it.each([
  ['by name within one webhook', [on('a'), on('b')], 'a:a b:b'],
  ['by webhook', [on('a', AGAIN), on('b')], 'b:b a:a'],
  ['once for each webhook of their bindings', [withBinding(on('a', PROD), 'all', where()), on('b')], 'a:all b:b a:a'],
  ['last without a binding', [on('a').slice(0, 1), on('b', AGAIN), on('c')], 'c:c b:b a:'],
  [
    'in the first call if they match nothing',
    [on('a', PROD), on('b'), on('c', { namespaces: [is('env', 'test')], bindingRules: [rule('pods')] })],
    'b:b c:c a:a',
  ],
])('mutations are predicted %s', (_, manifests, expected) => {
  const { mutating } = inWebhookOrder(compile(manifests), { failClosed: true });

  expect(mutating.map(({ name, bindings }) => `${name}:${bindings.map((binding) => binding.name)}`).join(' ')).toBe(
    expected,
  );
});
