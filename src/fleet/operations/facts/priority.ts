/**
 * Gives the account for facts its own level in API Priority and Fairness.
 *
 * A request keeps its seat in the API server while the webhook runs. All service accounts share the level `workload-low`, so in a burst
 * the function's reads would queue behind the very requests that wait for them ("Recursive server scenarios" in the Kubernetes manual).
 * No request that needs admission runs on this level, so that cannot happen there.
 */
import { type ClusterClient, hasCode, referenceOf } from '#authoring/cluster';
import type { Diagnostic } from '#engine/diagnostics';
import { minorOf } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import { FACTS_ACCOUNT } from './rights.ts';

export const FLOW_CONTROL_GROUP = 'flowcontrol.apiserver.k8s.io';
/** The first minor version of Kubernetes that serves `v1` of the group. */
const FIRST_MINOR = 29;
/** The built-in levels have 245 shares together, so this is 4 % of the seats: 24 of the default 600. The level can borrow idle ones. */
const SHARES = 10;
/** Lower numbers win. The built-in schema for all service accounts has 9000, and those for the control plane have up to 900. */
const PRECEDENCE = 1_000;

const { name } = FACTS_ACCOUNT;
const head = (kind: string): JsonObject => ({ apiVersion: `${FLOW_CONTROL_GROUP}/v1`, kind, metadata: { name } });

/** `account` reads the facts: the sender's with snapshots, and `postern-facts` with live facts. */
export const priorityObjects = (account: string): readonly JsonObject[] => [
  {
    ...head('PriorityLevelConfiguration'),
    spec: {
      type: 'Limited',
      limited: {
        nominalConcurrencyShares: SHARES,
        // There is one user, so one queue is enough.
        limitResponse: { type: 'Queue', queuing: { queues: 1, handSize: 1, queueLengthLimit: 1_000 } },
      },
    },
  },
  {
    ...head('FlowSchema'),
    spec: {
      matchingPrecedence: PRECEDENCE,
      priorityLevelConfiguration: { name },
      rules: [
        {
          subjects: [{ kind: 'ServiceAccount', serviceAccount: { ...FACTS_ACCOUNT, name: account } }],
          resourceRules: [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'], clusterScope: true }],
          nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['*'] }],
        },
      ],
    },
  },
];

export const PRIORITY_OBJECTS: readonly JsonObject[] = priorityObjects(name);

export interface Priority {
  readonly objects: readonly JsonObject[];
  readonly warnings: readonly Diagnostic[];
}

/** What a cluster of this version can get. An export has no `client`. */
export async function priorityFor(kubernetes: string, client: ClusterClient | undefined): Promise<Priority> {
  if (minorOf(kubernetes) < FIRST_MINOR) return { objects: [], warnings: [] };
  try {
    await client?.get(PRIORITY_OBJECTS.map(referenceOf));
    return { objects: PRIORITY_OBJECTS, warnings: [] };
  } catch (error) {
    // Roles that an older release has printed lack this right. That must not stop the sync.
    if (!hasCode(error, 'forbidden')) throw error;
    const message = `this account may not manage the FlowSchema \`${name}\`, so facts can time out in a burst of requests`;
    const help = 'apply the output of `postern sync --roles plan` and `--roles sync` again';
    return { objects: [], warnings: [{ severity: 'warning', code: 'flow-schema', message, help }] };
  }
}
