/** The console in a real browser, while somebody changes the fleet behind it. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { browserPath, launchBrowser } from '../../apps/console/browser.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { openProject } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';

const prod = await borrowCluster();
afterAll(() => prod.stop());

it.skipIf(!browserPath)('says what is true, and a button does only what its preview showed', async () => {
  const { run, start, write, declare, stopFunction, cwd } = await openProject({ prod });
  await declare({ prod: {} });
  await start('postern console > >(tee ../address)');
  const address = await soon(async () => /http\S+/.exec(await readFile(join(cwd, '../address'), 'utf8'))[0]);

  const browser = await launchBrowser();
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(90_000);
  const dialog = page.getByRole('dialog');
  const click = (name, place = page) => place.getByRole('button', { name, exact: true }).first().click();
  const see = (text, place = page) => place.getByText(text).first().waitFor();
  const finish = async (name) => {
    await click(name, dialog);
    await see('The command has finished.', dialog);
    await click('Close', dialog);
  };

  // Before the first sync, it says what to do first.
  await page.goto(address);
  await see('What to do next');
  expect(await page.locator('.fault').allTextContents()).toEqual([]);
  await click('Policies');
  await see('No cluster has a policy yet');
  await click('Exemptions');
  await see('Nothing is published yet');
  await click('Fleet');
  await click('Sync…');
  await finish('Sync');
  await see('The fleet is well');

  expect(await run('postern status')).not.toContain('policy files');

  // A file that is not published, or has an error, is named.
  await write('policies/broken.yaml', 'kind: [oops');
  expect(await run('postern status')).toContain('there is an error in policies/broken.yaml');
  await click('Reload');
  await see('but the policy files cannot be compared');
  await see('there is an error in policies/broken.yaml');
  await see('enforcing revision 1');
  await run('rm policies/broken.yaml && postern add host-namespaces --deny');
  expect(await run('postern status')).toMatch(/differ from revision 1 of stable.*\n.*host-namespaces/);
  await click('Reload');
  await see('but the policy files differ from what is published');
  await see('host-namespaces');

  // A change after the preview gives a new preview.
  await click('Sync…');
  await see('dry run: nothing was changed', dialog);
  await run('postern add privileged-containers --deny');
  await click('Sync', dialog);
  await see('The plan has changed', dialog);
  await see('privileged-containers', dialog);
  expect(JSON.parse(await run('postern history -o json'))).toHaveLength(1);
  await finish('Sync');
  await see('The fleet is well');

  // The step after a rollback can be done in the page, and its preview tells that a suspension ends.
  await run('postern rollback && postern suspend prod');
  await click('Channels');
  await click('Update the clusters');
  await see('the end of the suspension in prod', dialog);
  await finish('Update the clusters');
  await click('Fleet');
  await see('enforcing revision 3');
  await see('still have what stable has rolled back');
  expect(await page.getByRole('button', { name: 'Sync…' }).count()).toBe(0);

  // A button that moves the channel also updates the cluster, and publishes no draft.
  await run('postern add probes --deny');
  await click('Channels');
  await click('Roll back to 2');
  await finish('Roll back');
  await click('Fleet');
  await see('enforcing revision 4');

  // A pending cluster is shown with what it enforces, and its step publishes nothing.
  await run('postern add service-types --deny && postern publish --allow-any-loss');
  await click('Reload');
  await page.getByRole('button', { name: 'Update the clusters…' }).first().waitFor();
  await click('Policies');
  await see('is not enforced yet', page.getByRole('row').filter({ hasText: 'service-types' }));
  await click('Fleet');
  await run('kubectl config rename-context prod away');
  await click('Reload');
  await see('This machine cannot reach it');
  await run('kubectl config rename-context away prod');
  await click('Update the clusters…');
  await finish('Update the clusters');
  await see('enforcing revision 5');

  // So does the button that promotes.
  await run('postern add latest-tag --enforce && postern publish --channel next');
  await click('Reload');
  await click('Channels');
  await click('Promote to stable');
  await finish('Promote');
  await click('Fleet');
  await see('enforcing revision 6');

  await run('postern suspend prod');
  await click('Channels');
  await click('Rotate the tokens');
  await see('the end of the suspension in prod', dialog);
  await finish('Rotate the tokens');
  await click('Fleet');

  // An outage shows without a reload, with the remedy of `doctor`, and so does a sync that fails in it.
  await stopFunction();
  await see('1 of 1 cluster needs attention');
  await see('check that the function runs');
  await click('Channels');
  await click('Update the clusters');
  await click('Update the clusters', dialog);
  await see(/The command has failed.*check that the function runs/, dialog.getByRole('alert'));
});

it.skipIf(!browserPath)('advises a push for an audit without a sender, and follows a renamed context', async () => {
  const { run, start, declare, cwd } = await openProject({ prod });
  await run('kubectl --context prod run old --image=app:latest');
  await declare({ prod: { audit: true } });
  await run('postern sync');
  await start('postern console > >(tee ../address)');
  const address = await soon(async () => /http\S+/.exec(await readFile(join(cwd, '../address'), 'utf8'))[0]);

  const browser = await launchBrowser();
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(60_000);
  const click = (name) => page.getByRole('button', { name, exact: true }).first().click();

  await page.goto(address);
  await click('Workloads');
  await page.getByText('postern facts push prod').first().waitFor();

  await run('postern facts push prod && kubectl config rename-context prod renamed');
  await declare({ prod: { audit: true, context: 'renamed' } });
  await click('Reload');
  await click('Explain');
  await page.getByRole('dialog').getByText('kind: Exception').first().waitFor();
  expect(await page.getByRole('dialog').textContent()).not.toContain('does not exist');
  await click('Close');

  // Explain judges by the present revision, although the audit is that of the one before.
  await declare({ prod: { audit: true } });
  await run('kubectl config rename-context renamed prod && postern add latest-tag --enforce && postern sync');
  await click('Explain');
  await page.getByRole('dialog').getByRole('heading', { name: 'Now Denied' }).waitFor();
  await page
    .getByRole('region', { name: 'A drafted exception' })
    .getByText(/name: latest-tag\..*pod-old/)
    .waitFor();
  await page.getByRole('region', { name: 'A drafted exception' }).getByRole('button', { name: 'Copy' }).waitFor();
  await click('Close');

  // The page overrides no guard, so it gives the command.
  await run('postern add probes && rm -r policies/latest-tag');
  await click('Channels');
  await click('Sync');
  await page.getByRole('region', { name: 'If you mean it' }).getByText('postern sync --allow-').waitFor();
});
