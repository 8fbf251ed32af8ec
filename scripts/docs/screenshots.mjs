/** Takes the pictures of the documentation from the running pages. Run `npm run build` before. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { servePages } from '../../src/apps/console/server.ts';
import { browserPath, launchBrowser } from '../../test/apps/console/browser.ts';
import { hundredClustersApi } from '../../test/apps/console/hundred-clusters.ts';
import { largeFleetApi } from '../../test/apps/console/large-fleet.ts';

const root = process.cwd();

if (!browserPath) throw new Error('there is no Chromium; set CHROMIUM to its path');

const folder = join(root, 'docs/images');
await mkdir(folder, { recursive: true });
const browser = await launchBrowser();
const open = (colorScheme, viewport = { width: 1400, height: 800 }) => browser.newPage({ colorScheme, viewport });
const save = (page, name, colorScheme) => page.screenshot({ path: join(folder, `${name}-${colorScheme}.png`) });

const io = { built: pathToFileURL(join(root, 'dist/')) };
const server = await servePages(io, 0, await largeFleetApi());
const audited = await servePages(io, 0, hundredClustersApi(60, false));
for (const colorScheme of ['light', 'dark']) {
  const playground = await open(colorScheme);
  await playground.goto(server.url);
  await playground.getByRole('status').getByText('Denied').waitFor();
  // The first answer includes the start of the engine. The picture shows the next one.
  await playground.locator('input').first().fill('ann');
  await playground.waitForTimeout(1_000);
  await playground.locator('.result summary').first().click();
  await save(playground, 'playground', colorScheme);

  const fleet = await open(colorScheme, { width: 1440, height: 640 });
  await fleet.goto(`${audited.url}console.html#${audited.token}`);
  await fleet.getByText('What to do next').waitFor();
  await save(fleet, 'console', colorScheme);
  if (colorScheme === 'dark') continue;
  await fleet.getByRole('button', { name: 'Policies' }).click();
  await fleet.getByText('What it does').waitFor();
  await save(fleet, 'policies', colorScheme);
  await fleet.getByRole('button', { name: 'Workloads' }).click();
  await fleet.getByRole('button', { name: 'Explain' }).first().waitFor();
  await save(fleet, 'workloads', colorScheme);

  const page = await open(colorScheme);
  await page.goto(`${server.url}console.html#${server.token}`);
  await page.getByRole('button', { name: 'Violations' }).click();
  await page.getByRole('button', { name: 'Try' }).first().waitFor();
  await save(page, 'violations', colorScheme);
}
await browser.close();
await Promise.all([server.stop(), audited.stop()]);
