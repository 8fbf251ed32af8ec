/** A policy for containers that forgets the init containers: these can do the same. */
import type { Trap } from './trap.ts';

/** Fields of a container that matter for its safety. */
const FIELDS = /spec\.containers\[\]\.(image|securityContext|command|args|env|envFrom)\b/;

export const initContainers: Trap = {
  code: 'init-containers',
  find: ({ document, reads, tests }, all) => {
    if (document.kind !== 'ValidatingAdmissionPolicy') return [];
    // the containers of each kind can have a policy of their own
    if (all.some(({ query }) => query.selects('initContainers'))) return [];
    const read = reads.find(({ path }) => /spec\.containers$/.test(path));
    const matters = [...reads.map(({ path }) => path), ...tests.keys()].some((path) => FIELDS.test(path));
    if (!read || !matters) return [];
    return [
      {
        place: { expression: read.expression, node: read.node },
        message: 'init containers are not checked, and can do what the policy forbids',
        help: 'add them: `….containers + ….?initContainers.orValue([])`',
      },
    ];
  },
};
