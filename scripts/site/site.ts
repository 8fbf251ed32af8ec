/** Collects the pages of the site in site/pages, and runs VitePress on them. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { serve } from '@hono/node-server';
import { serveStatic } from '@hono/node-server/serve-static';
import { Hono } from 'hono';
import { readShippedPolicies } from '#authoring/catalog/shipped.ts';
import type { Example } from '../../src/apps/console/page/examples.tsx';
import { linkedFiles } from './linked-files.ts';
import { playgroundPage } from './playground-page.ts';
import { policyPages } from './policy-pages.ts';
import { sidebars } from './sidebars.ts';

const OPTIONS = {
  build: { type: 'boolean', default: false },
  /** The path below which the site is published, such as `/postern/`. */
  base: { type: 'string', default: '/' },
  port: { type: 'string', default: '4173' },
} as const;

export async function site(root: string, examples: readonly Example[], args: string[]): Promise<void> {
  const { build, base, port } = parseArgs({ args, options: OPTIONS }).values;
  const folder = join(root, 'site');
  const vitepress = join(folder, 'node_modules/vitepress/bin/vitepress.js');

  await collectPages(root, examples, join(folder, 'pages'));
  publishPlayground(root, join(folder, 'pages/public/playground'), base);
  if (!isInstalled(folder)) run(folder, 'npm', ['ci']);

  process.env['SITE_BASE'] = base;
  run(folder, process.execPath, [vitepress, 'build']);
  if (!build) preview(join(folder, 'dist'), base, Number(port));
}

/** VitePress's own preview listens on all interfaces, and has no flag for that. */
function preview(built: string, base: string, port: number): void {
  const app = new Hono();
  app.use(`${base}*`, serveStatic({ root: built, rewriteRequestPath: (path) => path.slice(base.length - 1) }));
  app.notFound((context) => context.html(readFileSync(join(built, '404.html'), 'utf8'), 404));

  serve({ fetch: app.fetch, hostname: '127.0.0.1', port }, (bound) =>
    console.log(`Built site served at http://${bound.address}:${bound.port}${base}`),
  );
}

async function collectPages(root: string, examples: readonly Example[], pages: string): Promise<void> {
  const shipped = await readShippedPolicies({ built: pathToFileURL(join(root, 'dist/')) });
  const files = linkedFiles(root, await policyPages(root, shipped, examples));
  const read = (path: string): string => readFileSync(join(root, path), 'utf8');
  files.set('sidebars.json', JSON.stringify(sidebars(read, shipped)));

  rmSync(pages, { recursive: true, force: true });
  for (const [path, content] of files) {
    mkdirSync(dirname(join(pages, path)), { recursive: true });
    writeFileSync(join(pages, path), content);
  }
}

function publishPlayground(root: string, target: string, base: string): void {
  // The console needs the server of `postern console`, so only the playground is published.
  cpSync(join(root, 'dist/console'), target, { recursive: true });
  rmSync(join(target, 'console.html'));

  const page = join(target, 'index.html');
  writeFileSync(page, playgroundPage(readFileSync(page, 'utf8'), base));
}

/** Whether npm has installed the site's packages since their lock file last changed. */
function isInstalled(folder: string): boolean {
  const installed = statSync(join(folder, 'node_modules/.package-lock.json'), { throwIfNoEntry: false });
  return installed !== undefined && installed.mtimeMs >= statSync(join(folder, 'package-lock.json')).mtimeMs;
}

function run(cwd: string, command: string, args: readonly string[]): void {
  const shell = command === 'npm' && process.platform === 'win32';
  const { status } = spawnSync(command, args, { cwd, stdio: 'inherit', shell });
  if (status !== 0) process.exit(status ?? 1);
}
