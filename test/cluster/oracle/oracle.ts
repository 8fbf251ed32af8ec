/** The program in `oracle/`: the outcomes of the API server's own packages, without a server. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { DEFAULT_VERSION, EXACT_VERSIONS } from '#engine/kubernetes';
import { clusterPrograms, editedOracle } from '../harness/programs.ts';

/** The path of the oracle of a version, built if necessary. `undefined` without Go. */
export async function oracleProgram(version: string = DEFAULT_VERSION): Promise<string | undefined> {
  if (!EXACT_VERSIONS.some((exact) => exact === version))
    throw new Error(`there is no oracle of Kubernetes ${version}: choose one of ${EXACT_VERSIONS.join(', ')}`);
  if (version === '1.38') {
    const programs = await clusterPrograms(console.error, []);
    return programs && editedOracle(programs);
  }
  const name = `oracle-${version}`;
  const folder = await clusterPrograms(console.error, [name]);
  return folder && join(folder, name);
}

/** A line of JSON for each line of input; fewer when the oracle crashes. */
export async function askOracle(oracle: string, args: readonly string[], lines: readonly string[]): Promise<string[]> {
  const child = spawn(oracle, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  child.stdin.end(`${lines.join('\n')}\n`);
  return (await text(child.stdout)).split('\n').filter((line) => line !== '');
}
