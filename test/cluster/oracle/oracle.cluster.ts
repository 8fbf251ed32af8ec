import { cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { fuzzCel } from '../../fuzz/cel.ts';
import { fuzzAdmission } from '../../fuzz/fuzz-admission.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { recordVectors, writeDifferences } from '../record/vectors.ts';
import { oracleProgram } from './oracle.ts';

const oracle = await oracleProgram();
const folder = temporaryFolder('oracle');

it.skipIf(!oracle)('random expressions and policies have the outcomes of the oracle', async () => {
  expect(await fuzzCel(1, 500, oracle, undefined, () => undefined)).toEqual([]);
  expect(await fuzzAdmission(1, 100, oracle, undefined, () => undefined)).toEqual([]);
});

it.skipIf(!oracle)('gives a new vector its outcome, and then leaves it alone', async () => {
  const file = join(folder, 'cel', 'new.jsonl');
  await mkdir(join(folder, 'cel'));
  await writeFile(file, '{"id":"a","expr":"object + 1.5","vars":{"object":1.0}}\n');
  expect([await recordVectors(file), await recordVectors(file)]).toEqual([1, 0]);
  expect(JSON.parse(await readFile(file, 'utf8')).expect.value).toEqual({ double: 2.5 });
});

it.skipIf(!oracle).each(['cel', 'admission'])('the %s vectors have the outcomes of the oracle', async (suite) => {
  const copy = join(folder, 'copy', suite);
  await cp(join('test/vectors', suite), copy, { recursive: true });
  // This repeats the recording. The short form leaves out the largest file, which has most of the cases of admission.
  const names = (await readdir(copy)).filter((name) => RUNS_ALL || suite === 'cel' || name !== 'traps.jsonl');
  for (const name of names) expect(await recordVectors(join(copy, name)), name).toBe(0);
});

it('changes the file of another version only where an input or an outcome differs', async () => {
  const file = join(folder, '1.37', 'cel', 'new.jsonl');
  const write = (expr, outcome) =>
    writeDifferences(file, [JSON.stringify({ id: 'a', expr, expect: outcome })], ['cost']);
  expect([await write('1', { cost: 1 }), await write('1', { cost: 1, note: 'x' })]).toEqual([1, 0]);
  expect(await readFile(file, 'utf8')).not.toContain('note');
  expect([await write('2', { cost: 1 }), await write('2', { cost: 2 }), await writeDifferences(file, [], [])]).toEqual([
    1, 1, 1,
  ]);
  await expect(readFile(file)).rejects.toThrow('ENOENT');
});

it.skipIf(!oracle)('a Go compile error is a failure, also when an older binary is there', async () => {
  const Replace = { [new URL('main.go', import.meta.url).pathname]: join(folder, 'broken.go') };
  await writeFile(join(folder, 'broken.go'), 'package main\nfunc main() {');
  await writeFile(join(folder, 'overlay.json'), JSON.stringify({ Replace }));
  vi.stubEnv('GOFLAGS', `-overlay=${join(folder, 'overlay.json')}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  await expect(oracleProgram()).rejects.toThrow('syntax error');
});
