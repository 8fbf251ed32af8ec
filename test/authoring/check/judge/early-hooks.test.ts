/** A hook that runs before its chart's NetworkPolicy exists. */
import { expect, it } from 'vitest';
import { judgeFor } from '#authoring/check';
import { compile } from '../../../compiler/prefilter/judge.ts';
import { job, networkPolicy } from '../../../policies/compliant-objects.ts';
import { shippedDenying } from '../../../support/fixtures/workloads.ts';

const compiled = compile(shippedDenying(['network-policies']));
const helm = (hook, weight = '0') => ({ 'helm.sh/hook': hook, 'helm.sh/hook-weight': weight });
const argo = (hook, wave = '0') => ({ 'argocd.argoproj.io/hook': hook, 'argocd.argoproj.io/sync-wave': wave });

function check(ofJob, ofPolicy, isUpdate = false) {
  const [object, other] = [
    job({ metadata: { annotations: ofJob } }),
    networkPolicy({ metadata: { annotations: ofPolicy } }),
  ];
  const objects = ofPolicy ? [other] : [];
  return judgeFor({ compiled, objects, clusterObjects: objects }, () => {})({
    object,
    ...(isUpdate && { oldObject: job({ spec: { suspend: true } }) }),
  });
}

it.each([
  [helm('pre-install'), {}, 'warned'],
  [helm('pre-upgrade, pre-install'), {}, 'warned'],
  [argo('PreSync'), {}, 'warned'],
  [helm('pre-install'), helm('pre-install'), 'warned'],
  [helm('pre-install'), helm('pre-install', '-1'), 'allowed'],
  [argo('PreSync', '2'), argo('PreSync', '1'), 'allowed'],
  [helm('pre-upgrade'), {}, 'allowed'],
  [argo('PostSync'), {}, 'allowed'],
  [{}, {}, 'allowed'],
])('a Job with %j beside a NetworkPolicy with %j is %s', async (ofJob, ofPolicy, result) => {
  expect(await check(ofJob, ofPolicy)).toMatchObject({ result });
});

it('the warning names the hook and the denial', async () => {
  const { findings } = await check(helm('pre-install'), {});
  expect(findings).toMatchObject([
    {
      policy: 'network-policies',
      message: expect.stringMatching(/this hook .* and is denied: .* has no NetworkPolicy/),
    },
  ]);
});

it('a release that is installed already has its NetworkPolicy', async () => {
  expect(await check(helm('pre-install'), {}, true)).toMatchObject({ result: 'allowed' });
});

it('without any NetworkPolicy the hook is not checked, and that is said once', async () => {
  expect(await check(helm('pre-install'), undefined)).toMatchObject({
    result: 'not checked',
    findings: [{ action: 'NotChecked', couldDeny: true }],
  });
});
