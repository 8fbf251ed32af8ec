/** Takes samples from a project's tests. What cannot be read is left out: `postern test` reports that. */
import { findTests, readSettingsDocument, readText } from '#authoring/files';
import type { Io } from '#authoring/output';
import { readTestCase, readTestFile } from '#authoring/testing/test-file.ts';
import { InputError } from '#engine/diagnostics';
import type { AdmissionRequest } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import type { AssumedCluster } from '../assumed-cluster.ts';
import type { Simulation } from '../simulation.ts';

/** The namespace of samples. No selector mentions its name. */
export const SAMPLE_NAMESPACE = 'example';

/** A `tests.yaml`. */
export interface TestText {
  readonly path: string;
  readonly text: string;
}

export interface TestObject {
  /** The test as it was written. */
  readonly test: JsonObject;
  /** Where it is: `tests[2] of policies/team/tests.yaml`. It quotes nothing of the file, as a plan can be public. */
  readonly place: string;
  readonly request: AdmissionRequest;
  readonly namespace: string;
  /** What the test says of its cluster, such as namespaces, images and look-ups. */
  readonly facts: AssumedCluster;
}

/** Reads the test files at some paths, without parsing them. */
export async function readTestFiles(
  paths: readonly string[],
  io: Io,
  exclude: readonly string[] = [],
): Promise<readonly TestText[]> {
  const files: TestText[] = [];
  try {
    for (const path of await findTests(paths, exclude)) files.push({ path, text: await readText(path, io) });
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
  }
  return files;
}

export function readTestObjects({ path, text }: TestText, simulation: Simulation): readonly TestObject[] {
  return unlessBadInput(() => {
    const file = readTestFile(path, readSettingsDocument(path, text));
    // A sample needs neither a name nor an expectation.
    const tests = file.tests.map((test) => ({ ...test, name: 'sample', expect: { allowed: true } }));

    return file.tests.flatMap((test, index) =>
      unlessBadInput(() => {
        const { request, cluster } = readTestCase({ ...file, tests }, index, simulation);
        return [
          {
            test,
            request,
            place: `tests[${index}] of ${path}`,
            namespace: request.namespace || SAMPLE_NAMESPACE,
            facts: cluster,
          },
        ];
      }),
    );
  });
}

function unlessBadInput<Item>(read: () => readonly Item[]): readonly Item[] {
  try {
    return read();
  } catch (error) {
    if (error instanceof InputError) return [];
    throw error;
  }
}
