/** A clone as on Windows, as far as Linux can imitate one: line ends, spaces in paths, and the name of the platform. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';

it('Git checks out LF, also where its default is CRLF', () => {
  const script = execFileSync('git', ['-c', 'core.autocrlf=true', 'cat-file', '--filters', ':deploy/ci/job.sh']);

  expect(String(script)).toMatch(/^#!.*bash\n/);
});

it('a clone that has CRLF all the same builds with a Node in `Program Files`, and makes working projects', () => {
  const folder = temporaryFolder('windows');
  const [clone, node] = [join(folder, 'My Projects'), join(folder, 'Program Files/node')];

  for (const path of String(execFileSync('git', ['ls-files', '-z', '--', '.', ':!test']))
    .split('\0')
    .filter(Boolean)) {
    const bytes = fs.readFileSync(path);
    fs.mkdirSync(join(clone, path, '..'), { recursive: true });
    fs.writeFileSync(join(clone, path), bytes.includes(0) ? bytes : String(bytes).replaceAll('\n', '\r\n'));
  }
  fs.symlinkSync(resolve('node_modules'), join(clone, 'node_modules'));

  // Only prepare.mjs itself sees the other platform: Node and esbuild must go on working on this one.
  fs.mkdirSync(join(node, '..'));
  fs.symlinkSync(process.execPath, node);
  const prepare = join(clone, 'scripts/prepare.mjs');
  const onWindows = fs
    .readFileSync(prepare, 'utf8')
    .replaceAll('process.platform', "'win32'")
    .replaceAll('process.execPath', JSON.stringify(node));
  fs.writeFileSync(prepare, onWindows);
  execFileSync(node, [prepare], { stdio: 'pipe' });

  const postern = (line, cwd) =>
    String(execFileSync(node, [join(clone, 'dist/postern.mjs'), ...line.split(' ')], { cwd, stdio: 'pipe' }));
  const choices = [
    's3://bundles --ci gitlab',
    'r2://abc/bundles --url https://postern.example.com',
    'gs://bundles',
    'azblob://account/bundles --url https://postern.internal',
  ];
  for (const [index, flags] of choices.entries()) {
    postern(`init p${index} --gitops --store ${flags}`, folder);
    expect(fs.readFileSync(join(folder, `p${index}/postern/templates.json`), 'utf8')).not.toContain('\\r');
  }

  const project = join(folder, 'p0');
  expect(postern('add replicas --deny', project)).toContain('replicas');
  const env = { PATH: process.env.PATH };
  expect(String(execFileSync('bash', ['postern/ci/job.sh', 'test'], { cwd: project, env }))).toContain('passed');
  execFileSync('bash', ['-c', 'for script in postern/*/*.sh; do ! grep -q $\'\\r\' "$script" || exit; done'], {
    cwd: project,
  });
});
