/**
 * Warms up an engine with a review whose result nobody reads. Loaded policies are not yet quick: V8 compiles each
 * function of the engine at its first call, and the engine each regular expression at its first match. Most policies
 * are about Pods, so the review creates one.
 *
 * `engines.ts` does this when a probe comes, so that a cluster's first real review does not pay for it.
 */
import type { AdmissionRequest } from '#engine/kubernetes';
import { NO_FACTS } from '#engine/policy';
import { Work } from '#engine/values';
import { type Engine, MAX_STEPS } from '#runtime/admission';

const NAME = 'postern-probe';
const QUANTITIES = { cpu: '100m', memory: '64Mi' };
const CONTAINER = {
  name: 'app',
  image: 'registry.example.com/app:1',
  env: [{ name: 'MODE', value: 'test' }],
  resources: { requests: QUANTITIES, limits: QUANTITIES },
};

const REQUEST: AdmissionRequest = {
  uid: NAME,
  kind: { group: '', version: 'v1', kind: 'Pod' },
  resource: { group: '', version: 'v1', resource: 'pods' },
  name: NAME,
  namespace: NAME,
  operation: 'CREATE',
  userInfo: { username: NAME },
  object: {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: NAME, namespace: NAME },
    spec: { containers: [CONTAINER], restartPolicy: 'Always' },
  },
};

/** Runs both phases on a made-up Pod. It fetches no fact or image, and does at most a tenth of a review's work. */
export function rehearse(engine: Engine): void {
  const work = new Work(MAX_STEPS / 10);
  for (const phase of ['validate', 'mutate'] as const) engine.admit(phase, REQUEST, NO_FACTS, work);
}
