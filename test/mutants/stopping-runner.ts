import { TestRunner } from 'vitest';

/** Loads no further file after a failure. Vitest's own `bail` only skips their tests, and loading takes most of a mutant's time. */
export default class StoppingRunner extends TestRunner {
  hasFailed = false;

  override onAfterRunTask(test) {
    this.hasFailed ||= test.result?.state === 'fail';
    return super.onAfterRunTask(test);
  }

  override importFile(path, source) {
    return this.hasFailed ? undefined : super.importFile(path, source);
  }
}
