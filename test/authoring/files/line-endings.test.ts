import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { compileSources } from '#authoring/files';
import { encodeBundle } from '#runtime/bundle';

const FILES = ['pod-security-baseline', 'inject-sidecar', 'image-signatures'].flatMap((policy) =>
  readdirSync(`policies/${policy}`)
    .filter((name) => name.endsWith('.yaml') && name !== 'tests.yaml')
    .map((name) => `policies/${policy}/${name}`),
);

async function digestWith(change, separator = '/') {
  const files = FILES.map((name) => ({
    name: name.replaceAll('/', separator),
    text: change(readFileSync(name, 'utf8')),
  }));
  const { compiled, source } = await compileSources(files);
  return (await encodeBundle({ compiled, source })).digest;
}

it('a checkout on Windows gives the same bundle', async () => {
  expect(await digestWith((text) => text.replaceAll('\n', '\r\n'), '\\')).toBe(await digestWith(String));
});

it('a line ending in a value gives another one', async () => {
  expect(await digestWith((text) => text.replaceAll("split('\\n')", "split('\\r\\n')"))).not.toBe(
    await digestWith(String),
  );
});
