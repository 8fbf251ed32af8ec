/** The built command as a shell has it: pipes, signals, files. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, it } from 'vitest';
import { ONLY_NATIVE } from '../policies/native.ts';
import { NODE } from '../support/short-lived-node.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const command = fileURLToPath(new URL('../../dist/postern.mjs', import.meta.url));
const run = promisify(execFile);
let folder = '';
beforeAll(async () => {
  folder = temporaryFolder('command');
});

describe('postern in a shell', () => {
  it('an interrupt ends a verb that waits for standard input', async () => {
    const child = spawn(NODE, [command, 'compile', '-'], { stdio: ['pipe', 'ignore', 'pipe'] });
    // More than a pipe holds: the write ends when the command is reading.
    child.stdin.write(' '.repeat(2 ** 21), () => child.kill('SIGINT'));
    const [, signal] = (await once(child, 'exit')) as [number | null, string | null];
    expect(signal).toBe('SIGINT');
  });

  it('a pipe that closes early is not an error', async () => {
    const script = `"$0" "$1" compile policies --out - 2>"$2/errors" | head -c 1 >/dev/null; exit "\${PIPESTATUS[0]}"`;
    await run('bash', ['-c', script, NODE, command, folder]);
    expect(await readFile(join(folder, 'errors'), 'utf8')).toBe('');
  });

  it('a closed pipe does not hide a failure', async () => {
    const script = `echo 'a: [' | "$0" "$1" lint - 2>&1 | true; exit "\${PIPESTATUS[1]}"`;
    await expect(run('bash', ['-c', script, NODE, command])).rejects.toMatchObject({ code: 1 });
  });

  it('a slow reader gets all output', async () => {
    const script = `"$0" "$1" export policies ${ONLY_NATIVE.join(' ')} | dd bs=1 2>/dev/null`;
    const { stdout } = await run('bash', ['-c', script, NODE, command]);
    expect(stdout.length).toBeGreaterThan(2 ** 16);
    expect(stdout).toBe((await run(NODE, [command, 'export', 'policies', ...ONLY_NATIVE])).stdout);
  });

  it('a failed compile leaves the old bundle in place', async () => {
    const out = join(folder, 'bundle.json.gz');
    await writeFile(out, 'the one before');
    const broken = join(folder, 'broken.yaml');
    await writeFile(broken, 'apiVersion: admissionregistration.k8s.io/v1\nkind: ValidatingAdmissionPolicy\n');
    await expect(run(NODE, [command, 'compile', broken, '--out', out])).rejects.toMatchObject({ code: 1 });
    expect(await readFile(out, 'utf8')).toBe('the one before');
    await run(NODE, [command, 'compile', 'policies/latest-tag', '--out', out]);
    expect((await readFile(out)).subarray(0, 2)).toEqual(Buffer.from([0x1f, 0x8b]));
    expect((await readdir(folder)).filter((name) => name.startsWith('.'))).toEqual([]);
  });

  it('colours and progress are for terminals', async () => {
    const { stdout, stderr } = await run(NODE, [command, 'test', 'policies', '-v']);
    expect(stdout + stderr).not.toContain('\u001b');
    expect(stdout).toMatch(/\n\d+ passed, 0 failed\n$/);
  });
});
