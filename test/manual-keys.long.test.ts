/** Follows docs/operate/keys.md with the built command. After each of its blocks, the function denies a violator. */
import { expect, it, onTestFinished } from 'vitest';
import { runExamples } from './support/documentation.ts';
import { servedProject } from './support/served-project.ts';

it('the steps of docs/operate/keys.md print what they show, and never end enforcement', {
  timeout: 180_000,
}, async () => {
  const project = await servedProject();
  onTestFinished(project.stop);
  const firstKey = project.publicKeys()[0];

  const run = async (script, code) => {
    const printed = await project.run(script.replace('<old key>', project.publicKeys()[0]), code);
    // The page says not to deploy between the removal of a leaked key and the sync.
    if (!script.includes('--leaked')) await project.deploy();
    expect(await project.verdict('debug'), script).toBe('denied');
    return printed;
  };

  expect(await runExamples('docs/operate/keys.md', { run, write: project.write })).toBeGreaterThan(8);
  expect(project.publicKeys()).not.toContain(firstKey);
  await project.run('postern verify');
});
