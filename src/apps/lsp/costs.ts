/** What the expressions of a folder cost in its tests. */

import { findTests } from '#authoring/files';
import type { Io } from '#authoring/output';
import { runSuite } from '#authoring/testing';
import type { Manifest } from '#compiler/manifest';
import { type Engine, loadEngine } from '#runtime/admission';

/** The highest cost by `costKey`, as the API server counts it. Empty when the folder has no tests that run. */
export async function costsIn(
  folder: string,
  definitions: readonly Manifest[],
  io: Io,
): Promise<ReadonlyMap<string, number>> {
  const costs = new Map<string, number>();
  const load = (compiled: Parameters<typeof loadEngine>[0]): Engine => {
    const engine = loadEngine(compiled);
    return {
      ...engine,
      admit: (...question) => {
        const answer = engine.admit(...question);
        for (const { policy, field = '', cost = 0 } of answer.kind === 'outcome' ? answer.records : []) {
          const key = costKey(policy, field);
          costs.set(key, Math.max(cost, costs.get(key) ?? 0));
        }
        return answer;
      },
    };
  };
  const quiet: Io = { ...io, out: () => {}, err: () => {}, progress: () => {} };
  // An editor shows no errors of tests: `postern test` does.
  await findTests([folder])
    .then((files) => runSuite(files, quiet, { load, definitions }))
    .catch(() => {});
  return costs;
}

/** `field` is the path of an expression: `spec.validations[0].expression`. */
export function costKey(policy: string, field: string): string {
  return `${policy} ${field}`;
}
