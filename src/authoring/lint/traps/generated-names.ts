/** k8s: the API server makes a name from `generateName` after the mutations, and before the validations. */
import { covering } from './coverage.ts';
import { isTested } from './field-presence.ts';
import type { FieldReading } from './readings.ts';
import type { Trap, TrapPolicy } from './trap.ts';

/** Any object can have `generateName`. These resources often do, so that the warning is no noise. */
const OFTEN_GENERATED = [
  { resource: 'pods', example: 'the Pod of a Deployment or Job' },
  { resource: 'jobs.batch', example: 'a Job with `generateName`' },
  { resource: 'endpointslices.discovery.k8s.io', example: 'the EndpointSlice of a Service' },
  { resource: 'certificatesigningrequests.certificates.k8s.io', example: 'the request of a kubelet' },
] as const;

export const nameBeforeGeneration: Trap = {
  code: 'name-not-generated',
  find: (policy) => {
    if (policy.document.kind !== 'MutatingAdmissionPolicy') return [];

    const generated = OFTEN_GENERATED.find(({ resource }) => covering(policy, resource, 'CREATE'));
    const reading = policy.reads.find((read) => readsUntestedName(read, policy));
    if (!generated || !reading) return [];

    const outcome = policy.spec.failurePolicy === 'Ignore' ? 'skips the policy' : 'is denied with an error';
    return [
      {
        place: { expression: reading.expression, node: reading.node },
        message: `${generated.example} has no name yet when mutations run, so it ${outcome}`,
        help: 'write `object.metadata.?name.orValue(object.metadata.?generateName.orValue(""))`; that can end in a dash, which the value of a label must not',
      },
    ];
  },
};

function readsUntestedName({ path, expression }: FieldReading, policy: TrapPolicy): boolean {
  if (path !== 'object.metadata.name' && path !== 'request.name') return false;
  if (policy.tests.has('request.name')) return false;
  return !['metadata.name', 'metadata.generateName'].some((field) => isTested(field, policy, expression));
}
