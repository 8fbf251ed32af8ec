import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { type DemoRow, printRows } from '#apps/cli/demo.ts';
import { testIo } from '../support/fake-io.ts';
import { NODE } from '../support/short-lived-node.ts';

const run = promisify(execFile);

describe('npm run demo', () => {
  it('prints the decisions as one JSON document, and as text', async () => {
    const { stdout } = await run('npm', ['run', '--silent', 'demo', '--', '--output', 'json']);
    const { digest, rows } = JSON.parse(stdout) as { readonly digest: string; readonly rows: readonly DemoRow[] };
    expect(digest).toMatch(/^sha256-[0-9a-f]{64}$/);
    expect(rows.filter(({ allowed }) => allowed).length).toBeGreaterThanOrEqual(5);
    expect(rows.filter(({ message }) => message?.includes('denied request: ')).length).toBeGreaterThanOrEqual(4);
    expect(rows.some(({ patch }) => patch.some(({ path }) => path === '/spec/initContainers'))).toBe(true);
    expect(rows.some(({ warnings }) => warnings.length > 0)).toBe(true);

    const io = testIo();
    printRows(rows, io);
    for (const { what } of rows) expect(io.output()).toContain(what);
  });

  it('refuses an unknown output format', async () => {
    await expect(run(NODE, ['scripts/run.mjs', 'scripts/demo/demo.mjs', '--output', 'xml'])).rejects.toMatchObject({
      code: 2,
    });
  });
});
