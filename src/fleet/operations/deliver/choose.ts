/** Chooses the implementation of a sync's way of delivery. */

import type { DeliveryMode } from '#fleet/project';
import type { Delivery, DeliveryResult } from './delivery.ts';
import { TO_CLUSTER } from './to-cluster.ts';
import { toFolder } from './to-folder.ts';

export function chooseDelivery(delivery: DeliveryMode): Delivery<DeliveryResult> {
  return delivery.kind === 'export' ? toFolder(delivery.folder) : TO_CLUSTER;
}
