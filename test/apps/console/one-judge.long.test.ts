/** The playground and `postern check` give the same results, and what the playground saves is a test that passes. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { FIRST_SITUATION } from '#apps/console/page/first-situation.ts';
import { answerTitle } from '#apps/console/page/verdicts.ts';
import { createPlayer } from '#apps/console/play.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { SITUATIONS } from './situations.ts';

/** Made by the build, of the policies in this repository. */
const examples = JSON.parse(await readFile(new URL('../../../dist/console/examples.json', import.meta.url), 'utf8'));

/** The page words a missing fact for its panes, and the command for its flags. */
const inCommandWords = (text) =>
  text.replaceAll('the page lacks', 'no file has').replaceAll('paste into Cluster', 'give --cluster-objects');

/** `check` takes no deletion, no AdmissionReview and no written answers of a registry. */
const suitsCheck = ({ operation, object, cluster }) =>
  operation !== 'DELETE' && !object.includes('kind: AdmissionReview') && !cluster.includes('kind: ImageAnswers');

async function resultsOfCheck(folder, { object, oldObject, operation, user, groups }, hasClusterObjects) {
  const [policies, old] = [join(folder, 'policies'), join(folder, 'old.yaml')];
  await writeFile(old, oldObject);
  const flags = [
    ...(hasClusterObjects ? ['--cluster-objects', policies] : []),
    ...(operation === 'UPDATE' ? ['--old', old] : []),
    ...['--as', user, ...groups.split(', ').flatMap((group) => (group ? ['--as-group', group] : []))],
  ];
  const { out } = await runPostern(['check', '-', '-f', policies, '-o', 'json', ...flags], { stdin: object });
  // A Kustomization of Flux also gets a skip for the files that it would apply.
  const judged = JSON.parse(out).filter(({ result }) => result !== 'skipped');
  return judged.map(({ result, findings = [], patch = [] }) => ({ result, findings, patch }));
}

/**
 * Plays each request, and compares its results with those of `check`. Then runs all saved tests. Returns the title of
 * each answer, and why it was not saved.
 */
async function playAndCompare(cluster, requests, hasClusterObjects = true) {
  const folder = temporaryFolder('one-judge');
  const documents = cluster.split(/^---\n/m).filter((text) => !text.includes('kind: ImageAnswers'));
  await mkdir(join(folder, 'policies'));
  await writeFile(join(folder, 'policies', 'cluster.yaml'), documents.join('---\n'));

  const player = createPlayer();
  const answers = [];
  for (const [index, request] of requests.entries()) {
    const situation = { ...FIRST_SITUATION, cluster, ...request };
    const { answer, problems } = await player.play(situation);
    expect(
      problems.filter(({ severity }) => severity === 'error'),
      request.name,
    ).toEqual([]);

    if (suitsCheck(situation)) {
      const results = answer.objects.map(({ result: { result, findings, patch } }) => ({ result, findings, patch }));
      const ofCheck = await resultsOfCheck(folder, situation, hasClusterObjects);
      expect(JSON.parse(inCommandWords(JSON.stringify(results))), request.name).toEqual(ofCheck);
    }

    const { text, obstacle } = await player.test();
    answers.push({ title: answerTitle(answer).title, obstacle });
    if (text === undefined) continue;
    await mkdir(join(folder, String(index)));
    await writeFile(join(folder, String(index), 'tests.yaml'), `policies: [../policies]\n${text}`);
  }

  if (answers.some(({ obstacle }) => obstacle === undefined)) {
    const { code, out, err } = await runPostern(['test', folder]);
    expect(code, out + err).toBe(0);
  }
  return answers;
}

test.each(examples.map((example) => [example.name, example]))('the example %s', async (name, { cluster, requests }) => {
  const [first] = await playAndCompare(cluster, requests);
  // The first request of an example shows what the policy does. But no text can show that a cluster has no object.
  expect(first.title).toMatch(name === 'network-policies' ? 'Allowed' : /[Dd]enied|warnings|changed/);
});

test.each(Object.entries(SITUATIONS))('%s', async (_, { title, supply, cluster, ...request }) => {
  // None of them has a Namespace or a param in the cluster that `--policies` alone would not find.
  const [answer] = await playAndCompare(cluster, [request], false);
  expect(answer).toEqual({ title, obstacle: supply && expect.stringContaining(supply) });
});
