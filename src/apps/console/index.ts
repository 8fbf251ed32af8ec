export { encodeFragment } from './link.ts';
export type { FleetSituation } from './situation.ts';
export type { ObjectPresence } from './workloads.ts';
