/** What each way of delivery can do. Code that depends on the way reads its row, and does not ask which way it is. */

import { type DeliveryMode, isWithoutCluster } from './mode.ts';

export interface WayOfDelivery {
  /** The command changes the cluster itself, so what it has delivered is in effect. */
  readonly appliesAtOnce: boolean;
  /** An apply removes what others have added to an object, and leaves out objects that have not changed. */
  readonly replacesObjects: boolean;
  /** When native copies arrive: `first` if need be, or only `together` with the webhooks. */
  readonly nativeCopies: 'first' | 'together' | 'never';
  readonly deploysPods: boolean;
  readonly renewsUrls: boolean;
  /** What allows webhooks to fail closed: a probe of this command, one that was made before, or the user's word. */
  readonly proof: 'own-probe' | 'earlier-probe' | 'user';
  /** When a rotation ends the old token. `once-seen` is when a later run sees the new one in use. */
  readonly endsOldToken: 'after-probe' | 'once-seen' | 'on-request';
  /** When it reads the credentials for live facts from the cluster. */
  readonly fetchesCredentials: 'if-changed' | 'always' | 'never';
  /** The rights for facts go out before the webhooks that need them, in an earlier run, and leave with those. */
  readonly stagesFacts: boolean;
  /** Only the sender's snapshot tells it which namespaces exist. */
  readonly needsNamespaceReport: boolean;
  /** When it notes that a routing was written to a file. `once` lets a second run change nothing. */
  readonly notesFile: 'never' | 'once' | 'always';
  /** The cluster can call any earlier routing: Flux or Argo CD may be paused, or the cluster was not read. */
  readonly keepsOldRoutings: boolean;
}

const APPLY: WayOfDelivery = {
  appliesAtOnce: true,
  replacesObjects: true,
  nativeCopies: 'first',
  deploysPods: true,
  renewsUrls: true,
  proof: 'own-probe',
  endsOldToken: 'after-probe',
  fetchesCredentials: 'if-changed',
  stagesFacts: false,
  needsNamespaceReport: false,
  notesFile: 'never',
  keepsOldRoutings: false,
};

const EXPORT: WayOfDelivery = {
  appliesAtOnce: false,
  replacesObjects: false,
  nativeCopies: 'together',
  deploysPods: true,
  renewsUrls: true,
  proof: 'earlier-probe',
  endsOldToken: 'once-seen',
  fetchesCredentials: 'never',
  stagesFacts: true,
  needsNamespaceReport: true,
  notesFile: 'once',
  keepsOldRoutings: true,
};

const BY_HAND: WayOfDelivery = {
  appliesAtOnce: false,
  replacesObjects: false,
  nativeCopies: 'never',
  deploysPods: false,
  renewsUrls: false,
  proof: 'user',
  endsOldToken: 'after-probe',
  fetchesCredentials: 'always',
  stagesFacts: false,
  needsNamespaceReport: false,
  notesFile: 'always',
  keepsOldRoutings: false,
};

const WITHOUT_CLUSTER: WayOfDelivery = {
  ...BY_HAND,
  endsOldToken: 'on-request',
  fetchesCredentials: 'never',
  keepsOldRoutings: true,
};

const WAYS = { apply: APPLY, export: EXPORT, 'by-hand': BY_HAND };

export function wayOf(delivery: DeliveryMode): WayOfDelivery {
  return isWithoutCluster(delivery) ? WITHOUT_CLUSTER : WAYS[delivery.kind];
}
