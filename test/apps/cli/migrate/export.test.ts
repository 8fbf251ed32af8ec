import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { decodeBundle } from '#runtime/bundle';
import { ONLY_NATIVE } from '../../../policies/native.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

let folder = '';
beforeAll(async () => {
  folder = temporaryFolder('migrate');
});

const run = (args: readonly string[], stdin: object | string = '') =>
  runPostern(args, { stdin: typeof stdin === 'string' ? stdin : stringify(stdin) });

describe('export', () => {
  it('writes manifests that compile to the same policies', async () => {
    const exported = join(folder, 'exported.yaml');
    const { code, out } = await run(['export', 'policies', ...ONLY_NATIVE, '--kubernetes', '1.37']);
    expect(code).toBe(0);
    await writeFile(exported, out);
    const compiled = async (source: string) => {
      const bundle = join(folder, 'bundle.json.gz');
      expect(await run(['compile', '--quiet', '--out', bundle, source, ...ONLY_NATIVE])).toMatchObject({ code: 0 });
      return (await decodeBundle(new Uint8Array(await readFile(bundle)), undefined)).compiled;
    };
    expect(await compiled(exported)).toEqual(await compiled('policies'));
  });

  it('leaves out what the version cannot run', async () => {
    const { code, out, err } = await run(['export', 'policies/secure-defaults', '--kubernetes', '1.33']);
    expect({ code, out }).toEqual({ code: 1, out: '' });
    expect(err).toContain('left out: secure-defaults: MutatingAdmissionPolicy needs Kubernetes 1.36');
  });
});
