/**
 * The steps for Google Cloud and Azure, pasted into Bash. Stand-ins answer for `gcloud`, `az`, `gh` and `docker`. Like the
 * clouds, they refuse to create what exists, and know a new account or role only after a while. They check no flag.
 */
import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { bash } from '../../../cluster/production/shell.ts';
import { startStandIns } from '../../../cluster/production/stand-ins.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const UNKNOWN_SECONDS = 90;

/** `handlersFor` gets the cloud, and returns the stand-ins. */
async function openPage(page, handlersFor) {
  const folder = temporaryFolder('pasted');
  const cloud = {
    seconds: 0,
    /** By name, the time of creation. */
    made: new Map(),
    grants: new Set(),
    duplicates: [],
    create(name) {
      if (cloud.made.has(name)) cloud.duplicates.push(name);
      else cloud.made.set(name, cloud.seconds);
    },
    require(name, seconds = 0) {
      if (!(cloud.seconds >= cloud.made.get(name) + seconds)) throw new Error(`${name} does not exist`);
    },
  };
  const sleep = ({ args }) => {
    cloud.seconds += Number(args[0]);
  };
  const stop = await startStandIns(join(folder, 'bin'), undefined, { sleep, ...handlersFor(cloud) });
  fs.writeFileSync(join(folder, 'bin/postern'), `#!/bin/sh\nexec node '${resolve('dist/postern.mjs')}' "$@"\n`, {
    mode: 0o755,
  });
  onTestFinished(() => {
    stop();
  });

  const [section] = fs.readFileSync(`docs/deploy/${page}.md`, 'utf8').split('\n## Set up\n')[1].split('\n## ');
  const steps = [...section.matchAll(/^```sh.*\n([^`]*)^```/gm)].map(([, body]) => body).join('');
  const env = { HOME: folder, PATH: `${join(folder, 'bin')}:${process.env.PATH}` };
  return {
    cloud,
    steps,
    // A terminal goes on after a command has failed.
    paste: (text, variables) =>
      bash(`set +eu +o pipefail; exec < /dev/null\n${text}`, folder, { ...env, ...variables }),
    read: (path) => parse(fs.readFileSync(join(folder, 'admission', path), 'utf8')),
  };
}

function google(cloud) {
  const VERBS = /^(?:create|update)(?:-oidc)?$|^(?:describe|replace|enable|configure-docker|add-iam-policy-binding)$/;

  const gcloud = ({ args, flag }) => {
    const at = args.findIndex((word) => VERBS.test(word));
    const [kind, verb, name] = [args[at - 1], args[at], `${args[at - 1]} ${args[at + 1].split('@')[0]}`];

    if (kind === 'projects') return '123';
    if (kind === 'sinks' && verb === 'describe')
      return cloud.made.has('exclusion') ? 'other;postern-requests' : 'other';
    if (kind === 'sinks') return cloud.create('exclusion');
    if (verb.startsWith('create')) return cloud.create(name);
    if (verb === 'enable' || verb === 'configure-docker') return '';
    if (verb === 'replace') {
      cloud.require('exclusion');
      if (cloud.refusals-- > 0) throw new Error('the revision is not ready');
      return void cloud.made.set('services postern', 0);
    }

    cloud.require(name);
    for (const [, account] of args.join(' ').matchAll(/([\w-]+)@/g))
      if (verb !== 'describe') cloud.require(`service-accounts ${account}`, UNKNOWN_SECONDS);
    if (verb === 'add-iam-policy-binding') cloud.grants.add(`${name}: ${flag('--role')} ${flag('--condition')}`);
    return name === 'services postern' ? 'https://postern-1.run.app' : '';
  };
  const docker = ({ flag }) => {
    cloud.image = { name: flag('--tag'), platform: flag('--platform') };
  };
  return { gcloud, docker };
}

it('on Google Cloud, the steps wait for new accounts, and a second paste repairs a failed deployment', async () => {
  const { cloud, steps, paste, read } = await openPage('google-cloud', google);
  cloud.refusals = 1;

  const between = `grep -c '^url:' postern.yaml > ../urls\n`;
  const variables = { ISSUER: 'https://gitlab.com', CONDITION: 'true', WRITER: 'writer' };
  const { code, out } = await paste(`${steps}${between}${steps}`, variables);

  expect(code, out).toBe(0);
  expect(read('../urls')).toBe(0);
  expect(cloud.duplicates).toEqual([]);
  expect(cloud.image).toEqual({
    name: expect.stringMatching(/^europe-west1-docker\.pkg\.dev\/my-project\/postern\/postern:[\w.-]+$/),
    platform: 'linux/amd64',
  });
  expect(read('postern.yaml')).toMatchObject({ url: 'https://postern-1.run.app', image: cloud.image.name });
  expect(read('service.yaml').spec.template.spec.containers[0].image).toBe(cloud.image.name);
  expect([...cloud.grants].join('\n')).toMatch(
    /objectUser title=violations.*artifactregistry\.reader.*run\.developer/s,
  );
});

it('on Google Cloud, one paste grants every role, although accounts are unknown at first', async () => {
  const { cloud, steps, paste } = await openPage('google-cloud', google);

  await paste(steps, { ISSUER: 'https://gitlab.com', CONDITION: 'true', WRITER: 'writer' });

  expect([...cloud.grants].map((grant) => /roles\/(\S+)/.exec(grant)[1])).toEqual([
    'storage.objectViewer',
    ...Array(6).fill('storage.objectUser'),
    'artifactregistry.reader',
    'iam.workloadIdentityUser',
    'iam.serviceAccountUser',
    'run.developer',
  ]);
});

function azure(cloud) {
  const az = ({ args, flag }) => {
    const command = args.slice(0, 3).join(' ');
    if (command === 'role definition list') return cloud.made.has(flag('--name')) ? 'id' : '';
    if (command === 'role definition create') return cloud.create(JSON.parse(flag('--role-definition')).Name);
    if (command !== 'role assignment create') return '/subscriptions/1/resourceGroups/my-group/providers/x';

    if (!flag('--role').startsWith('Storage')) cloud.require(flag('--role'), UNKNOWN_SECONDS);
    cloud.grants.add(`${flag('--role')}${flag('--condition') ? ', limited' : ''}`);
  };
  return { az, gh: ({ args }) => (args[0] === 'api' ? 'repo:my-org/gitops' : '') };
}

it('on Azure, the steps wait for the new role, and can be pasted twice', async () => {
  const { cloud, steps, paste } = await openPage('azure', azure);
  // aws-setup.long.test.ts runs that script.
  const ownSteps = steps.replace('bash postern/setup/github.sh\n', '').replace(/ --jq \S+(?=\))/, '');

  await paste(ownSteps);
  const granted = [...cloud.grants];
  const again = await paste(`cd admission; set -e\n${ownSteps}`);

  expect(granted).toEqual(['Storage Blob Data Reader', 'myposternstore writer', 'myposternstore writer, limited']);
  expect([again.code, cloud.duplicates], again.out).toEqual([0, []]);
});
