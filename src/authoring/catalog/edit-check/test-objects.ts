import { type Simulation, submit } from '#authoring/simulate';
import { SAMPLE_NAMESPACE, type TestObject } from '#authoring/simulate/samples';
import { NAMESPACE_NAME } from '#engine/kubernetes';
import { type JsonObject, objectAt } from '#engine/values';
import type { TrialJudge } from './trial-judge.ts';

export interface Sample extends TestObject {
  readonly object: JsonObject;
  /** The checks that it fails when it is created. */
  readonly failed: ReadonlySet<string>;
}

/** Judges the creation of each test's object twice: in its own namespace, and in a namespace without exemptions. */
export async function judgedSamples(
  tests: readonly TestObject[],
  judge: TrialJudge,
  { kinds }: Simulation,
): Promise<readonly Sample[]> {
  const samples: Sample[] = [];
  for (const testObject of tests) {
    const { test, facts } = testObject;
    const object = objectAt(test, 'object');
    if (!object || test['subResource'] || test['raw']) continue;

    const failed = new Set<string>();
    for (const name of [testObject.namespace, SAMPLE_NAMESPACE]) {
      const placed = { ...object, metadata: { ...objectAt(object, 'metadata'), namespace: name } };
      const situation = { cluster: {}, namespace: { [NAMESPACE_NAME]: name }, identity: {} };
      for (const check of (await judge(submit({ object: placed }, kinds), situation, facts)).failed) failed.add(check);
    }
    samples.push({ ...testObject, object, failed });
  }
  return samples;
}

/** Few samples that together fail each check that any fails. */
export function violatorsAmong(samples: readonly Sample[]): readonly Sample[] {
  const covered = new Set<string>();
  return samples
    .toSorted((a, b) => b.failed.size - a.failed.size)
    .filter(({ failed }) => {
      const before = covered.size;
      for (const check of failed) covered.add(check);
      return covered.size > before;
    });
}
