export { encodeFragment } from './link.ts';
export type { CheckedFleet, CommandReply, ConfirmedRun, ExplainedWorkload } from './replies.ts';
export type { FleetSituation } from './situation.ts';
export type { ObjectPresence } from './workloads.ts';
