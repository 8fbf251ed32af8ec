/** Without a prefilter, only the requests of bindings that deny or patch go to a webhook that fails closed. */
import { describe, expect, it } from 'vitest';
import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import { NO_FACTS } from '#engine/policy';
import { compile, mutation, namespace, object, policy } from '../../support/fixtures/manifests.ts';
import { judgeOf } from '../prefilter/judge.ts';

const only = (action, more = {}) => ({ ...more, binding: { validationActions: [action] } });
const SECRETS = { resources: ['secrets'] };
const FACTS = {
  ...NO_FACTS,
  namespaces: new Map(['default', 'postern'].map((name) => [name, { kind: 'found', value: namespace(name) }])),
};

describe.each(['1.25', '1.29', '1.36'])('on Kubernetes %s', (kubernetes) => {
  /** Returns the failure policy of each webhook that the request goes to. */
  function callsFor(policies, sent, phase = 'validate', username = 'admin') {
    const judge = judgeOf(compile(policies), { kubernetes, prefilter: false, failClosed: true });
    const request = { ...buildRequest({ object: sent }, clusterKindsFor({})), userInfo: { username } };
    return judge.sent(request, phase, FACTS).calls;
  }

  it.each([
    ['a Deny binding fails closed', [policy('p')], ['fail']],
    ['a Warn binding fails open', [policy('p', undefined, only('Warn'))], ['ignore']],
    ['an Audit binding fails open', [policy('p', undefined, only('Audit'))], ['ignore']],
    ['`failurePolicy: Ignore` fails open', [policy('p', undefined, { spec: { failurePolicy: 'Ignore' } })], ['ignore']],
    ['a Warn binding adds no call', [policy('p'), policy('w', undefined, only('Warn'))], ['fail']],
    [
      'a Deny binding of another resource closes nothing',
      [policy('p', undefined, SECRETS), policy('w', undefined, only('Warn'))],
      ['ignore'],
    ],
    [
      'a Warn binding of another resource opens nothing',
      [policy('p'), policy('w', undefined, only('Warn', SECRETS))],
      ['fail'],
    ],
  ])('%s', (_, policies, expected) => {
    expect(callsFor(policies, object('ConfigMap', 'a'))).toEqual(expected);
  });

  it('a mutation fails closed', () => {
    expect(callsFor([mutation('m')], object('ConfigMap', 'a'), 'mutate')).toEqual(['fail']);
  });

  it("a request in postern's namespace is sent once, and fails open", () => {
    const own = object('ConfigMap', 'a', 'postern');

    expect(callsFor([policy('p'), policy('w', undefined, only('Warn', SECRETS))], own)).toEqual(['ignore']);
    expect(callsFor([mutation('m')], own, 'mutate')).toEqual(['ignore']);
  });

  it("the API server's own write fails open, if the cluster has match conditions", () => {
    const expected = kubernetes === '1.25' ? 'fail' : 'ignore';

    expect(callsFor([policy('p')], object('ConfigMap', 'a'), 'validate', 'system:apiserver')).toEqual([expected]);
  });
});
