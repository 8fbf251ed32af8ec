/** deploy/ci/manifests.sh, in a shallow clone whose project is a subfolder. */
import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const START = `git init -q --bare -b main origin; git clone -q origin human 2> /dev/null; cd human
  mkdir project; echo approved > project/code; git add .; git commit -qm first; git push -q origin HEAD:main; cd ..
  top=$PWD
  job() { cd "$top"; rm -rf ci; git clone -q --depth 1 "file://$top/origin" ci; cd ci/project; }
  manifests() { bash '${resolve('deploy/ci/manifests.sh')}' "$@"; }
  put() { mkdir -p "$(dirname "$1")"; echo "\${2:-1}" > "$1"; }
  files() { git -C "$top/origin" ls-tree -r --name-only "$1"; }
  human() { (cd "$top/human"; eval "$2"; git add -A; git commit -qm human; git push -q origin "HEAD:refs/heads/$1"); }`;

function run(script) {
  const cwd = temporaryFolder('manifests');
  const env = {
    PATH: process.env.PATH,
    HOME: cwd,
    GIT_AUTHOR_NAME: 'a',
    GIT_COMMITTER_NAME: 'a',
    EMAIL: 'a@example.com',
  };
  const { stdout, stderr, status } = spawnSync('bash', ['-ec', `${START}\n${script}`], { cwd, env, encoding: 'utf8' });
  expect(status, stderr).toBe(0);
  return stdout.trim().split('\n');
}

it('a branch of its own gets only the manifests, at its root, and one commit for each change', () => {
  expect(
    run(`job; manifests restore out own; put out/old/a; put out/kept/a; put .postern/key; manifests push out own
      job; manifests restore out own; rm -r out/old; put out/new/a; manifests push out own; manifests push out own
      files own; files main; git -C "$top/origin" rev-list --count own`),
  ).toEqual(['out/kept/a', 'out/new/a', 'project/code', '2']);
});

it('the last cluster can be removed, and another one added', () => {
  expect(
    run(`job; manifests push out own; put out/a/a; manifests push out own; rm -r out; manifests push out own
      job; manifests restore out own; put out/b/b; manifests push out own; files own`),
  ).toEqual(['out/b/b']);
});

it('on main, the manifests go on top of a newer commit, which the job does not run', () => {
  expect(
    run(`job; human main 'put project/out/old/a; put project/code newer'
      manifests restore out main; cat code; rm -r out/old; put out/new/a; put secret
      human main 'put later'; manifests push out main; files main; git -C "$top/origin" show main:project/code`),
  ).toEqual(['approved', 'later', 'project/code', 'project/out/new/a', 'newer']);
});

it('a default branch of another name has the manifests in the project too', () => {
  expect(run(`human trunk 'put later'; job; put out/a/a; manifests push out trunk trunk; files trunk`)).toContain(
    'project/out/a/a',
  );
});

it('the branch can change no other file of the job, also not through a link', () => {
  expect(
    run(`human own 'put code changed; mkdir -p out/a; ln -s ../../code out/a/link'
      job; manifests restore out own; echo written > out/a/link; cat code`),
  ).toEqual(['approved']);
});

it.each([
  ['restore', 'mv "$top/origin" "$top/gone"'],
  ['push', 'put "$top/origin/hooks/pre-receive" "exit 1"; chmod +x "$top/origin/hooks/pre-receive"'],
])('%s fails when the remote does', (action, fault) => {
  expect(run(`job; put out/a/a; ${fault}; manifests ${action} out own || echo failed`)).toEqual(['failed']);
});
