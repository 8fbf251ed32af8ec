/** A policy whose filter is too large goes on exempting what its short conditions exempt. */
import { describe, expect, it } from 'vitest';
import { times } from '../webhook/fixtures.ts';
import { create, podOf } from './growing.ts';
import { compile, judgeOf, policy } from './judge.ts';

/** It is too long for a webhook's condition, and true for the Pod. */
const LARGE = `(object.metadata.name != '${'x'.repeat(99_200)}')`;
const SHORT = `object.metadata.name == '${'x'.repeat(220)}'`;
const IS_NODE = "request.userInfo.username.startsWith('system:node:')";
const conditions = (...texts) => ({
  matchConditions: texts.map((expression, index) => ({ name: `c${index}`, expression })),
});
const by = (username) => ({ ...create(podOf()), userInfo: { username, groups: [username] } });

describe.each([
  ['a match condition of its own', policy('p', 'false', conditions(`!${IS_NODE}`, LARGE))],
  ['a part of a large match condition', policy('p', 'false', conditions(`${LARGE} && !${IS_NODE}`))],
  [
    'a match condition with a loop',
    policy('p', `!${LARGE}`, conditions("!request.userInfo.groups.exists(g, g.startsWith('system:'))")),
  ],
  ['a negated match condition', policy('p', 'false', conditions(`!(${IS_NODE} || !${LARGE})`))],
  [
    'a match condition after many short parts that decide nothing',
    policy('p', 'false', conditions(...times(6, () => `${SHORT} || ${SHORT} || ${LARGE}`), `!${IS_NODE}`)),
  ],
  ['a part of a validation', policy('p', `${IS_NODE} || !${LARGE}`)],
  [
    'a variable',
    policy('p', `variables.isNode || !${LARGE}`, { variables: [{ name: 'isNode', expression: IS_NODE }] }),
  ],
])('an exemption in %s', (_, manifests) => {
  it('holds in an outage, and only for the exempt user', () => {
    const judge = judgeOf(compile(manifests), { failClosed: true });

    expect(judge.obstacles).toEqual([expect.stringContaining('too large')]);
    expect([judge.decided(by('system:node:a')).isDenied, judge.decided(by('alice')).isDenied]).toEqual([false, true]);
    expect(judge.sent(by('system:node:a'))).toEqual({ calls: [], errors: [] });
    expect(judge.sent(by('alice'))).toEqual({ calls: ['fail'], errors: [] });
  });
});

it.each([
  ['only one of two validations has it', policy('p', [`${IS_NODE} || !${LARGE}`, `!${LARGE}`])],
  ['a large match condition can fail', policy('p', IS_NODE, conditions(`${LARGE} && object.spec.nodeName == 'a'`))],
  ['a large operand can overrule it', policy('p', 'false', conditions(`!${IS_NODE} || ${LARGE}`))],
])('an exemption does not hold if %s', (_, manifests) => {
  const judge = judgeOf(compile(manifests), { failClosed: true });

  expect(judge.decided(by('system:node:a')).isDenied).toBe(true);
  expect(judge.sent(by('system:node:a')).calls).toEqual(['fail']);
});
