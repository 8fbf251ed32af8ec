/** OPA as the judge of templates. It is called as Gatekeeper calls it, and cannot reach the network: see `NO_NETWORK`. */

import { execFile } from 'node:child_process';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type JsonObject, stringifyJson } from '#engine/values';
import { condaPrograms } from '../support/conda.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** `undefined` without micromamba. */
export async function opaCommand(): Promise<string | undefined> {
  const programs = await condaPrograms('opa=1.17.0');
  return programs && join(programs, 'opa');
}

export interface Question {
  /** Without the line of the package. */
  readonly rules: string;
  readonly inputs: readonly JsonObject[];
}

/** For each input its sorted messages; or OPA does not compile the rules; or one of them has two values for an input. */
export type Answer = readonly (readonly string[])[] | 'invalid' | 'conflict';

/** Rules that name one of these are never given to OPA. */
const NO_NETWORK = /http\.send|net\.lookup_ip_addr/;

interface TestResult {
  readonly package: string;
  readonly error?: { readonly code: string; readonly message: string };
  /** Base64. */
  readonly output?: string;
}

/** Each question is a test of `opa test`, so that an error in one leaves the others their answers. */
export async function askOpa(opa: string, questions: readonly Question[]): Promise<readonly Answer[]> {
  if (questions.some(({ rules }) => NO_NETWORK.test(rules))) throw new Error('the rules would call another service');
  const cwd = temporaryFolder('opa');
  // The exit code says whether all rules compile, or all tests pass.
  const run = (...args: readonly string[]): Promise<{ readonly stdout: string; readonly stderr: string }> =>
    promisify(execFile)(opa, [...args, '--v0-compatible', '--format=json', '.'], { cwd, maxBuffer: 2 ** 28 }).catch(
      (error) => error,
    );
  try {
    for (const [index, question] of questions.entries())
      await writeFile(join(cwd, `p${index}.rego`), moduleOf(question, index));
    // The compiler stops after the first stage that finds errors.
    for (let invalid = ['']; invalid.length > 0; ) {
      const { stdout, stderr } = await run('check', '--max-errors=-1');
      invalid = [...new Set((stdout + stderr).match(/(?<="file": ")p\d+\.rego/g))];
      for (const file of invalid) await rm(join(cwd, file));
    }
    const { stdout, stderr } = await run('test', '--timeout=5m');
    if (!/^\[|^null/.test(stdout)) throw new Error(`opa made no report: ${(stdout + stderr).slice(0, 1000)}`);
    const results: readonly TestResult[] = JSON.parse(stdout) ?? [];
    return questions.map((_, index) => answerIn(results.find((result) => result.package === `data.p${index}`)));
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
}

function moduleOf({ rules, inputs }: Question, index: number): string {
  const head = /import (?:rego\.v1|future\.keywords$)/m.test(rules) ? 'test_all if' : 'test_all';
  // Parsed at run time, the inputs have no type for OPA's checker, as in Gatekeeper.
  const text = JSON.stringify(stringifyJson(inputs));
  const messages =
    '[texts | given := inputs[_]; found := violation with input as given; texts := {one.msg | found[one]}]';
  return `package p${index}\n${rules}\n${head} { inputs := json.unmarshal(${text}); print(json.marshal(${messages})) }\n`;
}

function answerIn(result: TestResult | undefined): Answer {
  if (!result) return 'invalid';
  if (result.error?.code === 'eval_conflict_error') return 'conflict';
  if (!result.output) throw new Error(`opa fails: ${JSON.stringify(result)}`);
  return JSON.parse(Buffer.from(result.output, 'base64').toString());
}
