/** The delivery of an export, which writes the files that Flux or Argo CD applies. */

import { inspectExport, observeExport } from '../plan/in-folder.ts';
import type { Delivery, DeliveryResult } from './delivery.ts';
import { writePlan } from './write-files.ts';

/** `out` is the folder that has one folder for each cluster. */
export function toFolder(out: string): Delivery<DeliveryResult> {
  return {
    observe: (fleet, request, before, channel) => observeExport(fleet, out, request, before, channel),
    inspect: inspectExport,
    deliver: writePlan,
  };
}
