/** Facts that cannot be had matter only to the policies that could deny a request by them. */
import { describe, expect, test } from 'vitest';
import { admit } from '#engine/policy';
import { decide, type Engine } from '#runtime/admission';
import { answerFrom, FactError, type FactSource, type Snapshot } from '#runtime/facts';
import { POD, policies, request, validating, validation } from '../../support/fixtures/policies.ts';

const NAMESPACE = { metadata: { name: 'shop', labels: { env: 'prod' } } };
/** It knows the namespace, but not who may do what. */
const SNAPSHOT: Snapshot = { namespaces: new Map([['shop', NAMESPACE]]), params: new Map() };
const source: FactSource = { answer: async (needs) => answerFrom(SNAPSHOT, needs) };

function engineOf(...yaml: readonly string[]): Engine {
  const set = policies(yaml.join('---\n'));
  return { admit: (phase, sent, facts, work) => admit(set, phase, sent, facts, work) };
}

const readsNamespace = validating({ name: 'a', spec: validation('namespaceObject.metadata.labels.env == "prod"') });
const readsAccess = (action: string): string =>
  validating({
    name: 'b',
    spec: validation('authorizer.path("/").check("get").allowed()'),
    binding: `validationActions: [${action}]`,
  });

describe('when a source knows only some of the facts', () => {
  test('a policy that only audits does not keep the others from deciding', async () => {
    const engine = engineOf(readsNamespace, readsAccess('Audit'));
    expect(await decide({ engine, phase: 'validate', request: request(POD), source })).toMatchObject({
      outcome: {
        verdict: { allowed: true },
        decisions: [
          { policy: 'b', action: 'Error', message: "the cluster's facts hold no access rules", ignored: true },
        ],
      },
    });
  });

  test('a policy that can deny leaves the request undecided', async () => {
    const engine = engineOf(readsNamespace, readsAccess('Deny'));
    expect(await decide({ engine, phase: 'validate', request: request(POD), source })).toMatchObject({
      kind: 'undecided',
      message: "the cluster's facts hold no access rules",
    });
  });
});

test('a source that does not answer is asked once', async () => {
  let count = 0;
  const silent: FactSource = {
    answer: () => {
      count += 1;
      return Promise.reject(new FactError('unavailable', 'no answer'));
    },
  };
  const engine = engineOf(readsNamespace, readsAccess('Deny'));
  expect(await decide({ engine, phase: 'validate', request: request(POD), source: silent })).toMatchObject({
    kind: 'undecided',
    message: 'no answer',
  });
  expect(count).toBe(1);
});
