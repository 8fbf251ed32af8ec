/**
 * Finds the tests that would end differently in a cluster, where their user has more groups. A test keeps the groups that
 * it has always had, because a sync stops if it fails.
 */
import { addImpliedGroups } from '#authoring/simulate';
import type { Json } from '#engine/values';
import type { Engine } from '#runtime/admission';
import type { TestCase } from './test-file.ts';
import { summarizeResult } from './test-run.ts';

/** Returns a warning if the groups of `kubectl --as` change the result. `user` is that field of the test. */
export async function checkImpliedGroups(
  engine: Engine,
  test: TestCase,
  user: Json | undefined,
): Promise<readonly string[]> {
  const { request } = test;
  const groups = addImpliedGroups(user)?.groups;
  if (!groups || groups.join() === request.userInfo.groups?.join()) return [];

  const inCluster = { ...test, request: { ...request, userInfo: { ...request.userInfo, groups } } };
  if ((await summarizeResult(engine, test)) === (await summarizeResult(engine, inCluster))) return [];
  return [
    `in a cluster, its user has the groups ${groups.join(', ')}, which change the result: list them in \`user.groups\``,
  ];
}
