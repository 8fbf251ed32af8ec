/** Clusters share the compiled body of a condition, and each still gets its own affixes and exceptions. */
import { expect, it } from 'vitest';
import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import { compile, judgeOf, policy } from './judge.ts';

const allowing = (prefix) =>
  policy('images', `object.spec.containers.all(c, c.image.startsWith(${JSON.stringify(prefix)}))`);

const exceptionFor = (namespace) => ({
  apiVersion: 'postern.dev/v1',
  kind: 'Exception',
  metadata: { name: namespace },
  spec: { policies: ['images'], namespaces: [namespace], reason: 'A test.', owner: 'a', expires: '2099-03-31' },
});

function callsFor(judge, image, namespace = 'shop') {
  const object = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'a', namespace },
    spec: { containers: [{ name: 'a', image }] },
  };
  return judge.sent(buildRequest({ object }, clusterKindsFor({}))).calls;
}

it('clusters whose prefixes have the same length each admit only their own', () => {
  const prefixes = ['eu.example.com/', 'us.example.com/', "$&'\\.example.io", '§0000000000000/'];
  for (const own of prefixes) {
    const judge = judgeOf(compile(allowing(own)));
    expect(prefixes.filter((prefix) => callsFor(judge, `${prefix}web`).length === 0)).toEqual([own]);
  }
});

it('a longer prefix has a higher cost in the size test', () => {
  const weightFor = (length) => {
    const [closed] = judgeOf(compile(allowing('a'.repeat(length)))).webhooks.validate;
    return Math.max(...closed.matchConditions.at(-1).expression.match(/(?<=\* )\d+/g));
  };
  expect(weightFor(20)).toBeLessThan(2_000);
  expect(weightFor(2_000)).toBeGreaterThan(2_000);
});

it('clusters with exceptions for other namespaces each except only their own', () => {
  for (const [own, other] of [
    ['a', 'b'],
    ['b', 'a'],
  ]) {
    const judge = judgeOf(compile([...allowing('eu.example.com/'), exceptionFor(own)]));
    expect({ own: callsFor(judge, 'web', own), other: callsFor(judge, 'web', other) }).toEqual({
      own: ['ignore'],
      other: ['fail'],
    });
  }
});
