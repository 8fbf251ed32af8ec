import { compileSources, readManifests } from '#authoring/files';
import { assumedCluster, decideThroughPhases, simulate, submit } from '#authoring/simulate';
import { viewOf } from '#engine/policy';
import { loadEngine } from '#runtime/admission';
import { testIo } from '../support/fake-io.ts';

export async function compileFolder(folder) {
  const { compiled, diagnostics } = await compileSources(await readManifests([folder], testIo()));
  if (!compiled) throw new Error(diagnostics.map(({ message }) => message).join('\n'));
  return compiled;
}

/** Gives a function from a new object to the denials and warnings of a folder's policies. It simulates no Pods. */
export async function judgeFolder(folder) {
  const compiled = viewOf(await compileFolder(folder), { now: 0 });
  const engine = loadEngine(compiled);
  const { kinds, snapshot } = simulate(compiled, []);

  return async (object) => {
    const submission = submit({ object }, kinds);
    const result = await decideThroughPhases(engine, submission.request, assumedCluster(snapshot), submission);
    return result.kind === 'undecided'
      ? [{ action: 'Undecided' }]
      : result.outcome.decisions.filter(({ action }) => action !== 'Audit');
  };
}
