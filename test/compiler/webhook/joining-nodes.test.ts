/** What a wildcard leaves out so that a node can join during an outage. */
import { describe, expect, it } from 'vitest';
import { planRouting, uncoveredBindings } from '#compiler/webhook';
import { subjectsOf } from '#compiler/webhook/subjects.ts';
import { compile, judgeOf, policy, rule } from '../prefilter/judge.ts';

const KUBELET = 'system:node:new';
const APPROVER = 'system:serviceaccount:kube-system:certificate-controller';

const denying = (resources, groups = ['*']) =>
  compile(policy('p', 'false', { matchConstraints: { resourceRules: [rule(resources, groups, ['*'], ['*'])] } }));

function write(username, path, kind, namespace) {
  const [group, resource, subResource] = path.split('/');
  const gvk = { group, version: 'v1', kind };
  return {
    ...{ uid: '1', operation: 'CREATE', name: 'new', userInfo: { username } },
    ...{ kind: gvk, requestKind: gvk, resource: { group, version: 'v1', resource } },
    ...(subResource && { subResource }),
    ...(namespace && { namespace }),
    object: { metadata: { name: 'new' } },
    oldObject: null,
  };
}
const csiNode = (user) => write(user, 'storage.k8s.io/csinodes', 'CSINode');
const token = (user) => write(user, '/serviceaccounts/token', 'TokenRequest', 'network');
const approval = (user) =>
  write(user, 'certificates.k8s.io/certificatesigningrequests/approval', 'CertificateSigningRequest');

describe.each([true, false])('with prefilter: %s', (prefilter) => {
  it.each([
    ["a kubelet's CSINode", denying('*'), csiNode(KUBELET), []],
    ['the same, under a wildcard for its group', denying('*', ['storage.k8s.io']), csiNode(KUBELET), []],
    ['the same, under a rule that names it', denying('csinodes'), csiNode(KUBELET), ['fail']],
    ["another user's CSINode", denying('*'), csiNode('alice'), ['fail']],
    ["a kubelet's request for a token", denying('*/*'), token(KUBELET), []],
    ["another user's request for a token", denying('*/*'), token('alice'), ['fail']],
    ["the controller's approval of a certificate", denying('*/*'), approval(APPROVER), []],
    ["GKE's approval of a certificate", denying('*/*'), approval('system:gcp-controller-manager'), []],
    ["EKS's approval of a certificate", denying('*/*'), approval('eks:certificate-controller'), []],
    ["a token for EKS's controller", denying('*/*'), token('eks:certificate-controller'), ['fail']],
    ["a kubelet's approval of a certificate", denying('*/*'), approval(KUBELET), ['fail']],
    ["a kubelet's Pod", denying('*/*'), write(KUBELET, '/pods', 'Pod', 'network'), ['fail']],
  ])('the calls for %s', (_, compiled, request, calls) => {
    expect(judgeOf(compiled, { prefilter, failClosed: true }).sent(request)).toEqual({ calls, errors: [] });
  });
});

it('webhooks for a wildcard do not cover a policy that names what they leave out', () => {
  const { routing } = planRouting([denying('*', ['storage.k8s.io'])], {});

  expect(uncoveredBindings(routing, denying('csinodes', ['storage.k8s.io']))).toEqual(['p']);
});

it("webhooks that send a provider's approvals still cover their policy", () => {
  const { routing } = planRouting([denying('*/*')], {});
  const [term] = routing.entries[0].terms;
  const conditions = term.conditions.filter(({ name }) => name !== 'not-a-providers-approval');
  const older = { ...routing, entries: [{ ...routing.entries[0], terms: [{ ...term, conditions }] }] };

  expect([conditions.length, uncoveredBindings(older, denying('*/*'))]).toEqual([term.conditions.length - 1, []]);
});

it('a wildcard has the digest that stored routings of 0.16.0 have for it', () => {
  const [{ digest }] = subjectsOf({ phase: 'validate', name: '' }, denying('*/*'), []);

  expect(digest).toBe('7c1e3478cc60b941687ffacd');
});
