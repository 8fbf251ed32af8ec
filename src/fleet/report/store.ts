/** The part of the layer that needs a store or Node. Pages in the browser import `index.ts`. */
export { csvText, findingTable, violationAndPatchTable, violationTable } from './csv.ts';
export { deleteOldViolations } from './delete-old.ts';
export { readViolations, resolveClusterNames, type ViolationReadOptions } from './read-violations.ts';
export { firstDueCluster, updateRollups } from './update-rollups.ts';
