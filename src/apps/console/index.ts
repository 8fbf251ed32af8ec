export { encodeFragment } from './link.ts';
export type { Situation } from './situation.ts';
export type { ObjectPresence } from './workloads.ts';
