import { execFile } from 'node:child_process';

/** Runs a script as GitHub does, with only this environment. Resolves to its exit code and all that it printed. */
export function bash(script, cwd, env) {
  return new Promise((done) => {
    const args = ['--noprofile', '--norc', '-eo', 'pipefail', '-c', `exec 2>&1\n${script}`];
    execFile('bash', args, { cwd, env, maxBuffer: 2 ** 26 }, (error, out) =>
      done({ code: error ? (error.code ?? 1) : 0, out }),
    ).stdin.end();
  });
}

/** The same for a script that must succeed. Resolves to what it printed. */
export async function mustBash(script, cwd, env) {
  const { code, out } = await bash(script, cwd, env);
  if (code !== 0) throw new Error(`exit code ${code}: ${script}\n${out}`);
  return out;
}
