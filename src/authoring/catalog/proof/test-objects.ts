/** Reads the tests of a copy, and chooses the objects from which trial workloads are made. */
import { readSettingsDocument } from '#authoring/files';
import { type AssumedCluster, type Simulation, submit } from '#authoring/simulate';
import { readTestCase, readTestFile } from '#authoring/testing';
import { InputError } from '#engine/diagnostics';
import { NAMESPACE_NAME } from '#engine/kubernetes';
import { groupsOf, type JsonObject, objectAt } from '#engine/values';
import { ANY_NAMESPACE } from './situations.ts';
import type { TrialJudge } from './trial-judge.ts';

export interface TestObject {
  /** The test as it was written. */
  readonly test: JsonObject;
  readonly namespace: string;
  /** What the test says of its cluster, such as images and look-ups. */
  readonly facts: AssumedCluster;
}

/** The distinct tests of some `tests.yaml`. One that cannot be read is left out: `postern test` reports it. */
export function readTestObjects(texts: readonly string[], simulation: Simulation): readonly TestObject[] {
  const all = [...new Set(texts)].flatMap((text) =>
    unlessBadInput(() => {
      const file = readTestFile('tests.yaml', readSettingsDocument('tests.yaml', text));
      return file.tests.flatMap((test, index) =>
        unlessBadInput(() => {
          const { request, cluster } = readTestCase(file, index, simulation);
          return [{ test, namespace: request.namespace || ANY_NAMESPACE, facts: cluster }];
        }),
      );
    }),
  );
  return groupsOf(all, ({ test }) => JSON.stringify(test)).map(([first]) => first);
}

function unlessBadInput<Item>(read: () => readonly Item[]): readonly Item[] {
  try {
    return read();
  } catch (error) {
    if (error instanceof InputError) return [];
    throw error;
  }
}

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
    for (const name of [testObject.namespace, ANY_NAMESPACE]) {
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
