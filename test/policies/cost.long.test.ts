/** No shipped policy reaches CEL's cost limit for a compliant object of three times the sizes in docs/maintainers/rare-cases.md. */
import { readdirSync } from 'node:fs';
import { expect, it } from 'vitest';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { admitAndCheckPatch } from '#authoring/check';
import { assumedCluster, buildRequest, simulate } from '#authoring/simulate';
import { once } from '#engine/values';
import { loadEngine } from '#runtime/admission';
import { compile, policy, rule } from '../compiler/prefilter/judge.ts';
import {
  compliantIngress,
  compliantRole,
  compliantTemplate,
  LARGE,
  shippedDenying,
  withDomains,
} from '../support/fixtures/workloads.ts';

const shipped = once(() => {
  // These ask a registry, and have a limit of their own for the number of images.
  const folders = SHIPPED_NAMES.filter((name) => !readdirSync(`policies/${name}`).includes('attestor.yaml'));
  return compile(withDomains(shippedDenying(folders, 200), 100));
});
const template = compliantTemplate(
  'web',
  Object.fromEntries(Object.entries(LARGE).map(([key, size]) => [key, 3 * size])),
);
const metadata = { ...template.metadata, name: 'web', namespace: 'shop' };
const selector = { matchLabels: { app: 'web' } };

it.each([
  { apiVersion: 'v1', kind: 'Pod', metadata, spec: template.spec },
  { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { selector, template } },
  compliantRole(3_000),
  compliantIngress(300),
])('a large $kind is created and updated without an error', async (object) => {
  const compiled = shipped();
  const { kinds, snapshot } = simulate(compiled, []);
  const oldObject = JSON.parse(JSON.stringify(object).replace(/:1\.2\.3|things[1-5]\d-0|customer-1\b/g, '$&-old'));
  const errors = [];
  for (const written of [{ object }, { object, oldObject }])
    for (const phase of ['mutate', 'validate']) {
      const request = buildRequest(written, kinds);
      const { outcome, message } = await admitAndCheckPatch(loadEngine(compiled), request, assumedCluster(snapshot), {
        phases: [phase],
      });
      const failed = outcome?.decisions.filter(({ action }) => action === 'Error') ?? [];
      const texts = [
        message ?? [],
        failed.map((one) => `${one.policy}: ${one.message.slice(-120)}`),
        outcome?.undecided?.map((one) => `${one.policy}: ${one.cause}`) ?? [],
      ];
      errors.push(...texts.flat().map((text) => `${request.operation} ${text}`));
    }
  expect(errors).toEqual([]);
});

it('a search that begins at the last hit finds the rules of a role in any order, and no other', async () => {
  const matchConstraints = { resourceRules: [rule('clusterroles', ['rbac.authorization.k8s.io'])] };
  const compiled = compile(
    policy('p', 'size(object.rules.filter(r, r in oldObject.rules)) == 100', { matchConstraints }),
  );
  const { kinds, snapshot } = simulate(compiled, []);
  const object = compliantRole(103);
  object.rules.reverse();
  const request = buildRequest({ object, oldObject: compliantRole(100) }, kinds);
  expect((await admitAndCheckPatch(loadEngine(compiled), request, assumedCluster(snapshot), {})).allowed).toBe(true);
});
