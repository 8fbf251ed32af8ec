import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { projectScript } from '#fleet/scaffold/ci/scripts.ts';

/** What the shell, the CI system or a job's definition provides. */
const FROM_ENVIRONMENT =
  /^(?:(?:CI|GITHUB|GITLAB|GIT|GOOGLE|CLOUDFLARE|POSTERN|HAS)_|(?:ACTION|MANUAL|PATH|KUBECONFIG|SYNC_OPTIONS)$)/;

const namesIn = (text, pattern) => new Set([...text.matchAll(pattern)].map(([, name]) => name));
const ASSIGNED = /^([A-Z][A-Z\d_]*)=/gm;

it('project.sh sets exactly the variables that the scripts of deploy/ci expect of it', () => {
  const scripts = readdirSync('deploy/ci')
    .map((name) => readFileSync(`deploy/ci/${name}`, 'utf8'))
    .join('\n');
  const own = namesIn(scripts, ASSIGNED);
  const expected = [...namesIn(scripts, /\$\{?([A-Z][A-Z\d_]*)/g)].filter(
    (name) => !own.has(name) && !FROM_ENVIRONMENT.test(name),
  );

  const project = projectScript({ address: { scheme: 's3', account: '' }, defaultBranch: 'main' });
  expect(namesIn(project, ASSIGNED)).toEqual(new Set(expected));
});
