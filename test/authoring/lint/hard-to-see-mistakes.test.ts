/** Mistakes that are hard to see: invisible characters, the conditions of webhooks, and fields behind long chains of variables. */
import { describe, expect, it } from 'vitest';
import { readDocument } from '#authoring/files';
import { lintAll } from '#authoring/lint';
import { readingsOf } from '#authoring/lint/traps/readings.ts';
import { spanToFilePosition } from '#authoring/output';
import { policy } from '../../support/fixtures/manifests.ts';

const lint = (text) =>
  lintAll([{ name: 'a.yaml', text }], undefined).found.map(({ span, message }) => {
    const { line, column } = spanToFilePosition(span);
    return `${line}:${column} ${message}`;
  });
const list = (items) => JSON.stringify({ apiVersion: 'v1', kind: 'List', items });

describe('an invisible character', () => {
  const lines = [
    '# caf\u00e9\u00a0: a comment',
    'apiVersion: v1',
    'kind: ConfigMap',
    'metadata:',
    '  name: a',
    'data:',
    '  a: b',
  ];
  const withLine = (index, line) => lines.with(index, line).join('\n');
  it.each([
    ['after a key', withLine(1, 'apiVersion:\u00a0v1'), /^2:12 .*a no-break space \(U\+00A0\)/],
    ['as indentation', withLine(6, '\u00a0\u00a0a: b'), /^7:1 a no-break space/],
    ['in a key', withLine(6, '  a\u200b: b'), /^7:4 a zero-width space/],
    ['after a name', withLine(4, '  name: "a\u2060"'), /^5:11 an invisible character \(U\+2060\)/],
    ['in JSON', '{"apiVersion": "v1",\n"kind"\u3000: "ConfigMap"}', /^2:7 .*an ideographic space/],
    ['in an expression', list(policy('p', 'true &&\u00a0true')), /CEL does not allow a no-break space/],
  ])('%s is named where it stands', (_, text, message) => expect(lint(text)[0]).toMatch(message));

  it.each([
    ['in a sentence', withLine(6, '  a: Bonjour\u00a0! Un mot.')],
    ['in an emoji', withLine(6, '  a: \u{1f469}\u200d\u{1f4bb}')],
    ['as an escape', withLine(6, '  a: "b\\u00a0"')],
  ])('%s is meant', (_, text) => expect(lint(text)).toEqual([]));

  it('is not blamed for another fault', () => expect(lint(withLine(6, '  a: [')).join()).not.toContain('U+00A0'));

  it('is named in the files of a project too', () =>
    expect(() => readDocument('postern.yaml', 'store\u200b: a')).toThrow('a zero-width space'));
});

describe('the match conditions of a webhook', () => {
  const codes = (expression, more = {}) => {
    const webhook = {
      name: 'check.example.com',
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      timeoutSeconds: 3,
      clientConfig: { url: 'https://hook.example.com/review' },
      namespaceSelector: { matchLabels: { team: 'shop' } },
      rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
      matchConditions: [{ name: 'some', expression }],
      ...more,
    };
    const kind = 'ValidatingWebhookConfiguration';
    const text = list([
      { apiVersion: 'admissionregistration.k8s.io/v1', kind, metadata: { name: 'a' }, webhooks: [webhook] },
    ]);
    return lintAll([{ name: 'a.json', text }], undefined).found.map(({ field, message }) => `${field}: ${message}`);
  };
  it.each([
    ["object.metadata.labels['role'] != 'agent'", {}, 'without `metadata.labels` is denied with an error'],
    ['object.spec.hostNetwork == true', { failurePolicy: 'Ignore' }, 'without `spec.hostNetwork` skips the webhook'],
    ["oldObject.metadata.name == 'a'", {}, '`oldObject` is null on CREATE'],
    ["namespaceObject.metadata.name == 'a'", {}, 'always null'],
  ])('%s gets a warning', (expression, more, message) => {
    expect(codes(expression, more)).toEqual([
      expect.stringMatching(`^webhooks.0..matchConditions.0..expression: .*${message}`),
    ]);
  });
  it('that cannot fail get none', () =>
    expect(codes("object.metadata.?labels[?'role'].orValue('') != 'agent'")).toEqual([]));
});

it.each([
  ['joins the two before it', (at) => `variables.v${at - 1} + variables.v${at - 2}`],
  ['chooses between them', (at) => `request.dryRun ? variables.v${at - 1} : variables.v${at - 2}.filter(c, true)`],
  ['reads two fields of the one before it', (at) => `variables.v${at - 1}.a + variables.v${at - 1}.b`],
])('the readings grow linearly where each variable %s', (_, expressionAt) => {
  const readsOf = (count) => {
    const sources = Array.from({ length: count }, (_, at) => (at < 2 ? `object.spec.list${at}` : expressionAt(at)));
    const written = sources.map((source, at) => ({ source, use: 'variable', path: [], variable: `v${at}` }));
    return readingsOf([...written, { source: `variables.v${count - 1}.all(c, c.image)`, use: 'validation', path: [] }])
      .reads.length;
  };
  expect(readsOf(20)).toBeGreaterThan(2);
  expect(readsOf(80)).toBeLessThan(8 * readsOf(20));
});
