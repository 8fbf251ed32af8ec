/** `postern catalog` and `postern add`. */
import { execFileSync } from 'node:child_process';
import { mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { postern } from '#apps/cli/postern.ts';
import { testIo } from '../apps/cli/fake-io.ts';

let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'postern-library-'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

async function run(...args: readonly string[]) {
  const io = testIo();
  const code = await postern(args, io);
  return { code, out: io.output(), err: io.errors() };
}

describe('postern catalog', () => {
  it('lists policies by category', async () => {
    const { code, out } = await run('catalog');
    expect(code).toBe(0);
    expect(out).toMatch(/^Network\n {2}external-ips +Services must not claim/m);
  });

  it('finds policies that have all words', async () => {
    const { out } = await run('catalog', 'cve-2020-8554', 'HIGH', '-o', 'json');
    expect(JSON.parse(out)).toMatchObject([{ name: 'external-ips', severity: 'high', kubernetes: '1.30' }]);
  });

  it('says when no policy fits', async () => {
    expect(await run('catalog', 'xyzzy')).toMatchObject({ code: 2, err: 'postern: no policy has `xyzzy`\n' });
  });
});

describe('postern add', () => {
  it('copies a policy that warns, and does not overwrite it', async () => {
    expect(await run('add', 'external-ips', '--to', folder)).toMatchObject({ code: 0 });
    expect(await readdir(join(folder, 'external-ips'))).toContain('deny.yaml.off');
    expect((await run('test', folder)).out).toMatch(/ 0 failed/);
    const again = await run('add', 'external-ips', '--to', folder);
    expect(again).toMatchObject({ code: 2, err: expect.stringContaining('is there already') });
  });

  it('copies a policy that denies', async () => {
    expect(await run('add', 'ingress-snippets', '--deny', '--to', folder)).toMatchObject({ code: 0 });
    expect(await readdir(join(folder, 'ingress-snippets'))).not.toContain('deny.yaml.off');
    expect(await readFile(join(folder, 'ingress-snippets/binding.yaml'), 'utf8')).toContain('["Deny", "Audit"]');
    expect(await run('test', folder)).toMatchObject({ code: 0 });
    expect(await run('add', 'ingress-snippets', '--to', folder)).toMatchObject({
      out: '',
      err: expect.stringContaining('up to date'),
    });
  });

  it('shows what changed since an older copy, as a patch that keeps it denying and keeps its params', async () => {
    const file = (name: string) => join(folder, 'replicas', name);
    await run('add', 'replicas', '--to', folder);
    await rename(file('deny.yaml.off'), file('deny.yaml'));
    await writeFile(file('params.yaml'), 'mine');
    await writeFile(
      file('policy.yaml'),
      (await readFile(file('policy.yaml'), 'utf8')).replace(', "deployments/scale"', ''),
    );
    const { code, out } = await run('add', 'replicas', 'probes', '--to', folder);
    expect(code).toBe(2);
    expect(out).toMatch(/^\+ +resources: .*deployments\/scale/m);
    expect(await readdir(folder)).not.toContain('probes');
    execFileSync('git', ['apply', '-p0'], { cwd: folder, input: out.replaceAll(`${folder}/`, '') });
    expect((await run('add', 'replicas', '--deny', '--to', folder)).out).toBe('');
    expect(await readFile(file('params.yaml'), 'utf8')).toBe('mine');
  });

  it.each([
    ['a misspelt name', ['external-ip'], 'unknown policy `external-ip`; did you mean `external-ips`?'],
    ['an unknown name', ['xyzzy'], 'unknown policy `xyzzy`; see `postern catalog`'],
    ['no name', [], 'no policy is given'],
  ])('%s copies nothing', async (_, names, message) => {
    expect(await run('add', ...names, '--to', join(folder, 'none'))).toMatchObject({
      code: 2,
      err: expect.stringContaining(message),
    });
    await expect(readdir(join(folder, 'none'))).rejects.toThrow('ENOENT');
  });
});
