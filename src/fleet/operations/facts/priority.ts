/**
 * Gives the account that reads facts its own level in the API server's Priority and Fairness. Without it, a burst of
 * requests that wait for the function can use up the seats (concurrent requests) that reading their facts needs.
 */

import { minorOf } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import { FACTS_ACCOUNT } from '#runtime/facts/reader-rights.ts';

export const FLOW_CONTROL_GROUP = 'flowcontrol.apiserver.k8s.io';
/** The first minor version of Kubernetes that serves `v1` of the group. */
const FIRST_MINOR = 29;
/**
 * The built-in levels have 245 shares together, so this is 4 % of the seats: 24 of the default 600. The level can also
 * borrow idle seats.
 */
const SHARES = 10;
/** Lower numbers win. The built-in schema for all service accounts has 9000, and the control plane's have up to 900. */
const PRECEDENCE = 1_000;

const { name } = FACTS_ACCOUNT;
const objectHeader = (kind: string): JsonObject => ({
  apiVersion: `${FLOW_CONTROL_GROUP}/v1`,
  kind,
  metadata: { name },
});

/**
 * Builds the priority level, and the FlowSchema that sends the requests of `account` to it. That is the sender's
 * account with snapshots, and `postern-facts` with live facts.
 */
export const priorityObjects = (account: string): readonly JsonObject[] => [
  {
    ...objectHeader('PriorityLevelConfiguration'),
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
    ...objectHeader('FlowSchema'),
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

/** Whether a cluster of this minor version can get the objects. */
export function servesPriority(kubernetes: string): boolean {
  return minorOf(kubernetes) >= FIRST_MINOR;
}
