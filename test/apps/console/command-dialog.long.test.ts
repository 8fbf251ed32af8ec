/** In a browser, the console's next steps can be finished. The commands run on a simulated fleet. */
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { runMove } from '#apps/cli/fleet/run-move.ts';
import { syncReport } from '#apps/cli/fleet/sync-report.ts';
import { servePages } from '#apps/console/server.ts';
import { fleetStatus, policyMatrix, syncFleet } from '#fleet/operations';
import { NO_ACCESS } from '../../fleet/operations/fake-cluster.ts';
import { createWorld } from '../../fleet/operations/world.ts';
import { testIo } from '../../support/fake-io.ts';
import { build, NOT_BAD, policy } from '../../support/fixtures/manifests.ts';
import { browserPath, launchBrowser } from './browser.ts';
import { hundredClustersApi } from './hundred-clusters.ts';

const [A, B] = [policy('a', 'true'), policy('b', NOT_BAD)];

/** Gives the exit code and the output of `sync` for these policies, or of `promote`. */
async function runCommand(fleet, policies, [verb, from, channel], isDryRun) {
  const io = testIo();
  try {
    if (verb === 'promote') {
      const args = { given: (flag) => isDryRun && flag === 'dry-run', text: () => undefined };
      await runMove(fleet, { kind: 'promote', from, channel }, args, io, { updatesClusters: true });
      return { code: 0, out: io.output(), err: '' };
    }
    const result = await syncFleet(fleet, { ...(await build(policies)), isDryRun });
    const code = result.clusters.some(({ failure }) => failure) ? 1 : 0;
    return { code, out: syncReport(result, 'text', isDryRun, io), err: '' };
  } catch (error) {
    return { code: 2, out: '', err: error.message };
  }
}

describe.skipIf(!browserPath)('the console', { timeout: 120_000 }, () => {
  let browser: Awaited<ReturnType<typeof launchBrowser>>;
  beforeAll(async () => {
    browser = await launchBrowser();
  });
  afterAll(() => browser.close());

  /** `policies` are the project's files, and `unreachable` names the clusters that do not answer. */
  async function openConsole(world, { policies, unreachable = [] } = {}) {
    const cluster = (name) => (unreachable.includes(name) ? NO_ACCESS : world.cluster(name).client);
    const fleet = () => world.fleet({ cluster });
    const unpublished = policies && { summary: 'the files differ: run `postern sync`', changes: ['~ b'] };
    const check = async () => {
      const matrix = await policyMatrix(fleet(), await fleetStatus(fleet(), true));
      return { ...matrix, ownChannel: 'stable', unpublished };
    };
    const server = await servePages(testIo(), 0, { fleet: check, audits: hundredClustersApi(0).audits });
    const page = await browser.newPage();
    onTestFinished(() => Promise.all([page.close(), server.stop()]));

    await page.route('**/api/run', async (route) =>
      route.fulfill({ json: await runCommand(fleet(), policies, route.request().postDataJSON(), true) }),
    );
    await page.route('**/api/confirm', async (route) => {
      const reply = await runCommand(fleet(), policies, route.request().postDataJSON().args, false);
      await route.fulfill({ json: { ...reply, hasRun: true } });
    });
    await page.goto(`${server.url}console.html#${server.token}`);
    return { page, dialog: page.getByRole('dialog') };
  }

  it('promotes to the channel of a cluster that lacks a change, by the keyboard', async () => {
    const world = await createWorld({ dev: {}, prod: { channel: 'late' } });
    await world.sync([A]);
    world.tick(60);
    await world.sync([A, B]);
    world.project.policies = [];
    const { page, dialog } = await openConsole(world);
    await page.getByRole('heading', { name: 'a change waits for a promotion' }).waitFor();

    await page.getByRole('button', { name: 'Promote' }).press('Enter');
    await dialog.getByText('+ ValidatingAdmissionPolicy b').waitFor();
    expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('admitted');
    await dialog.getByRole('button', { name: 'Promote' }).press('Enter');
    await dialog.getByText('The command has finished').waitFor();
    await dialog.getByRole('button', { name: 'Close' }).press('Enter');

    await page.getByRole('heading', { name: 'The fleet is well' }).waitFor();
    expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
  });

  it('syncs the clusters that it can reach', async () => {
    const world = await createWorld({ dev: {}, prod: {} });
    await world.sync([A]);
    const { page, dialog } = await openConsole(world, { policies: [A, B], unreachable: ['dev'] });

    await page.getByRole('button', { name: 'Sync' }).first().click();
    await dialog.getByText('The others can be synced without them').waitFor();
    await dialog.getByRole('button', { name: 'Sync' }).click();
    await dialog.getByText(/prod +enforcing revision 2/).waitFor();

    expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
  });

  it('gives the command for a sync that a guard stops', async () => {
    const world = await createWorld({ prod: {} });
    await world.sync([A, B]);
    const { page, dialog } = await openConsole(world, { policies: [A] });

    await page.getByRole('button', { name: 'Sync' }).first().click();
    await dialog.getByText('postern sync --allow-deletion', { exact: true }).waitFor();

    expect(await dialog.getByRole('button', { name: 'Sync' }).isDisabled()).toBe(true);
  });
});
