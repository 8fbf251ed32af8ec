/** Options of V8 for the verbs that its defaults suit badly. docs/maintainers/benchmarks.md says how to measure their effect. */
import { setFlagsFromString } from 'node:v8';

/**
 * An audit makes much garbage and keeps little. By default V8 lets the heap grow to several times what is in use before it collects,
 * and the sender's Pod is charged for its whole heap.
 */
const SMALL_HEAP = ['--heap-growing-percent=20', '--semi-space-growth-factor=1'];

/** Later versions of Node lack the option `--interrupt-budget`. */
const HAS_INTERRUPT_BUDGET = process.versions.node.startsWith('20.');

/**
 * Such a command runs thousands of functions for a few seconds. By default, V8's optimizer and its parallel collector then take about two fifths
 * of the CPU time, and the command ends no sooner for it.
 */
const SHORT_RUN = [
  '--no-turbo-inlining',
  '--no-parallel-scavenge',
  '--no-flush-bytecode',
  '--semi-space-growth-factor=16',
  // By default the heap may grow to four times what is in use, which is much where each cluster has its own filter.
  '--heap-growing-percent=100',
  // How much bytecode a function runs before it is optimized: about twenty times the default.
  ...(HAS_INTERRUPT_BUDGET ? ['--interrupt-budget=1500000'] : []),
];

/**
 * A check of thousands of objects runs the same code for minutes, and takes a third less CPU time with V8's usual
 * optimizer. So it gets that back after this long.
 */
const LONG_RUN_MS = 2_000;
const LONG_RUN = ['--turbo-inlining', ...(HAS_INTERRUPT_BUDGET ? ['--interrupt-budget=132000'] : [])];

const OPTIONS: ReadonlyMap<string, readonly string[]> = new Map([
  ['facts', SMALL_HEAP],
  ['sync', SHORT_RUN],
  ['status', SHORT_RUN],
  ['lint', SHORT_RUN],
  ['check', SHORT_RUN],
  ['test', SHORT_RUN],
]);

/** Sets the V8 options of a command. That changes the whole process, so only `main.ts` calls it. */
export function setV8Options(verb: string): void {
  for (const option of OPTIONS.get(verb) ?? []) setFlagsFromString(option);
  if (verb === 'check') setTimeout(() => setFlagsFromString(LONG_RUN.join(' ')), LONG_RUN_MS).unref();
}
