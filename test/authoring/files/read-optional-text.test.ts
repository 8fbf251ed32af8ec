import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readOptionalText } from '#authoring/files';
import { temporaryFolder } from '../../support/temporary-folder.ts';

it.each([
  ['UTF-8 with a byte order mark', Buffer.from('\ufeffü'), 'ü'],
  ['UTF-16, as PowerShell writes it', Buffer.from('\ufeffü', 'utf16le'), 'ü'],
  ['UTF-16 with the high byte first', Buffer.from('\ufeffü', 'utf16le').swap16(), 'ü'],
  ['bytes that are no text', Buffer.from([0x1f, 0x8b]), '\x1f\ufffd'],
])('reads %s', (_, bytes, text) => {
  const path = join(temporaryFolder('text'), 'file');
  writeFileSync(path, bytes);

  expect(readOptionalText(path)).toBe(text);
});

it('a missing file and a folder have no text', () => {
  const folder = temporaryFolder('text');

  expect([readOptionalText(join(folder, 'missing')), readOptionalText(folder)]).toEqual([undefined, undefined]);
});
