/** `check` with policies that look up other objects. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

it('the example of the guide prints what the guide says', async () => {
  const guide = (await readFile('docs/guides/facts.md', 'utf8')).split('\n## Look-ups')[1];
  const [policy, ingresses, printed] = [...guide.matchAll(/^```\w+\n(.*?)^```/gms)].map(([, body]) => body);
  const folder = temporaryFolder();
  await writeFile(join(folder, 'policy.yaml'), policy);
  const { code, out } = await runPostern(['check', '-', '-f', folder], { stdin: ingresses });
  expect(code).toBe(1);
  expect(out).toBe(printed.replaceAll('ingresses.yaml:', '-:'));
});
