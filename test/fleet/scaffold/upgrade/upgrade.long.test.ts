/** How `init --upgrade` merges the templates with the edits of a team. */
import { execSync } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { parse, parseDocument } from 'yaml';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

let folder = '';
beforeEach(() => {
  folder = temporaryFolder('upgrade');
});

const read = (name) => fs.readFileSync(join(folder, name), 'utf8');
const shell = (line, input) => String(execSync(line, { cwd: folder, input }));

function edit(name, from, to) {
  expect(read(name)).toMatch(from);
  fs.writeFileSync(join(folder, name), read(name).replace(from, to));
}

const init = (flags, PATH = process.env.PATH) => runPostern(['init', folder, ...flags], { env: { PATH } });
const upgrade = (path) => init(['--upgrade'], path);

const NOTHING_TO_DO = { code: 0, out: expect.stringMatching(/^\S+ is of this version now.*\n$/), err: '' };
const ALL_MERGED = { code: 0, out: expect.not.stringContaining('\n@@ '), err: '' };

describe('a project whose templates differ much from the new ones', () => {
  const WORKFLOW = '.github/workflows/policies-staging.yml';
  beforeEach(async () => {
    await init(['--gitops', '--name=staging', '--store=s3://bundles']);
    fs.cpSync('test/compat/fixtures/0.5.0/gitops', folder, { recursive: true });

    // The frozen files have no edits, so they serve as their own templates.
    const record = JSON.parse(read('postern/templates.json'));
    for (const name of Object.keys(record.templates)) record.templates[name] = read(name);
    fs.writeFileSync(join(folder, 'postern/templates.json'), JSON.stringify(record));
  });

  it('without edits gets the new templates, even without Git', async () => {
    expect(await upgrade('/missing')).toEqual(ALL_MERGED);

    const { templates } = JSON.parse(read('postern/templates.json'));
    for (const [name, text] of Object.entries(templates)) expect(read(name)).toBe(text);
    expect(read(WORKFLOW)).toContain('job.sh sync');
    expect(await upgrade()).toEqual(NOTHING_TO_DO);
  });

  it('with the usual edits keeps them all, and needs no person', async () => {
    edit(WORKFLOW, /ubuntu-latest/g, 'self-hosted');
    edit(WORKFLOW, /checkout@\w+ # \S+/g, 'checkout@abc # v8');
    edit(WORKFLOW, '17 * * * *', '5 * * * *');
    edit(WORKFLOW, 'test policies -o github\n', '$&    - run: make check # ours\n');
    edit(WORKFLOW, '    - run: npx osls', '    - run: postern reserve\n$&');
    edit('serverless.yml', '# Subscription', 'Subscription');
    edit('serverless.yml', '    url: true\n', '');
    fs.appendFileSync(join(folder, 'postern.yaml'), 'url: https://postern.internal\n');

    expect(await upgrade()).toEqual(ALL_MERGED);

    const { on, jobs } = parse(read(WORKFLOW));
    expect(on.schedule).toEqual([{ cron: '5 * * * *' }]);
    expect(read(WORKFLOW)).not.toMatch(/ubuntu-latest|checkout@(?!abc)|manifests\.sh/);
    expect(read(WORKFLOW)).toContain('make check # ours');
    expect(jobs.deploy.steps).toContainEqual({ run: 'postern reserve' });
    expect(read('serverless.yml')).toMatch(/memorySize: 1024.*\n +Subscription/s);
    expect(read('serverless.yml')).not.toContain('url: true');
  });

  it('with a variable in any step, or a step in any place, has no conflict', async () => {
    const jobsOf = (text) => parse(text).jobs;
    const workflow = parseDocument(read(WORKFLOW));
    const added = [];
    for (const [job, { steps }] of Object.entries(jobsOf(read(WORKFLOW)))) {
      workflow.setIn(['jobs', job, 'env'], { [`OF_${job}`]: 'yes' });
      for (let index = steps.length; index >= 0; index--) {
        if (index < steps.length) workflow.setIn(['jobs', job, 'steps', index, 'env', `OF_${job}_${index}`], 'yes');
        workflow.getIn(['jobs', job, 'steps']).items.splice(index, 0, workflow.createNode({ run: `ours ${index}` }));
      }
      added.push([job, steps.length]);
    }
    fs.writeFileSync(join(folder, WORKFLOW), workflow.toString({ indentSeq: false, lineWidth: 0 }));

    const result = await upgrade();

    expect(result).toEqual(ALL_MERGED);
    expect(result.out).toContain('your `ours 10` now runs after what job.sh does for `Push the manifests`');
    for (const [job, count] of added) {
      const { env, steps } = jobsOf(read(WORKFLOW))[job];
      const numbers = Array.from({ length: count + 1 }, (_, index) => index);
      const variables = steps.flatMap((step) => Object.keys(step.env ?? {})).filter((name) => name.startsWith('OF_'));

      expect(env).toEqual({ [`OF_${job}`]: 'yes' });
      expect(variables.sort()).toEqual(
        numbers
          .slice(0, -1)
          .map((index) => `OF_${job}_${index}`)
          .sort(),
      );
      expect(steps.flatMap(({ run }) => run?.match(/(?<=^ours )\d+/) ?? []).map(Number)).toEqual(numbers);
    }
    const commands = jobsOf(read(WORKFLOW)).sync.steps.map(({ run }) => run);
    expect(commands.join()).toContain('ours 9,bash postern/ci/job.sh sync,ours 10');
  });

  it.each([
    [
      'a step that needs one which is gone',
      '  doctor:\n',
      "    - {if: steps.manifests.outcome == 'success', run: ours}\n$&",
    ],
    ['a variable that the template now sets too', '        TO: ', '        POSTERN_STAGING_TO: "1"\n$&'],
    ['a condition for a step that is gone', '      id: manifests\n', '$&      if: vars.RESTORE\n'],
  ])('with %s has a conflict', async (_, from, to) => {
    edit(WORKFLOW, from, to);

    expect((await upgrade()).err).toContain(`${WORKFLOW}.conflict`);
  });

  it('is told each setting that changes', async () => {
    const { out } = await upgrade();

    expect(out).toContain('\n  provider.memorySize: 512 -> 1024\n');
    expect(out).toContain('  jobs.sync.steps[Push the manifests]: present -> (not set)\n');
    expect(out).not.toContain('steps[Push the manifests].');
  });

  it('with CRLF in a file keeps its line ends', async () => {
    edit('serverless.yml', /\n/g, '\r\n');

    expect(await upgrade()).toEqual(ALL_MERGED);
    expect(read('serverless.yml')).toContain('memorySize: 1024\r\n');
  });

  it('with a conflict keeps that file as it is, and warns until somebody has resolved it', async () => {
    edit('serverless.yml', 'memorySize: 512', 'memorySize: 2048');
    const before = read('serverless.yml');

    const warned = { code: 0, err: expect.stringContaining('serverless.yml.conflict') };
    expect([await upgrade(), await upgrade()]).toMatchObject([warned, warned]);
    expect(read('serverless.yml')).toBe(before);
    expect(read(WORKFLOW)).toContain('job.sh');

    edit('serverless.yml.conflict', /<{7} yours\n(.*?)\|{7}.*>{7} new-template\n/s, '$1');
    shell('mv serverless.yml.conflict serverless.yml');
    expect(await upgrade()).toEqual(NOTHING_TO_DO);
    expect(read('serverless.yml')).toContain('memorySize: 2048');
  });

  it('with an edit of a script that has moved into postern/ has a conflict, and does not lose the edit', async () => {
    edit(WORKFLOW, 'sleep 30', 'sleep 99');

    expect((await upgrade()).err).toContain(`${WORKFLOW}.conflict`);
    expect(read(`${WORKFLOW}.conflict`)).toContain('sleep 99');
  });

  it('with edits but without Git gets a diff, and the merge once Git is there', async () => {
    edit('serverless.yml', '# Subscription', 'Subscription');

    expect(await upgrade('/missing')).toMatchObject({
      out: expect.stringContaining('+  memorySize'),
      err: expect.stringContaining('install Git'),
    });
    expect(await upgrade()).toEqual(ALL_MERGED);
    expect(read('serverless.yml')).toContain('memorySize: 1024');
  });

  it('with a private address keeps its function URL, and gets a warning', async () => {
    fs.appendFileSync(join(folder, 'postern.yaml'), 'url: https://postern.internal\n');

    expect((await upgrade()).err).toContain('also makes a public function URL');
    expect(parse(read('serverless.yml')).functions.admission.url).toBe(true);
  });
});

it.each(['0.4.0', '0.5.0'])(
  'a project of %s keeps its files, and gets a patch until Git has applied it',
  async (version) => {
    fs.cpSync(`test/compat/fixtures/${version}/gitops`, folder, { recursive: true });
    const before = read('serverless.yml');

    const first = await upgrade();
    // Only the first run changes the ApplicationSet, and says so.
    const out = first.out.replace(/^merged .*argo-cd.yaml\n(?: .*\n)+/m, '');
    expect(await upgrade()).toEqual({ ...first, out });
    expect(read('serverless.yml')).toBe(before);

    shell('git apply 2>&1', first.out);
    expect(await upgrade()).toEqual(NOTHING_TO_DO);
  },
);

it.each([
  ['postern/ours/unsealing-key', true],
  ['"postern/ours/unsealing-key"', true],
  ['""', false],
  ["'' # we have none", false],
  ['', false],
])(
  'where a project of 0.4.0 has %j as the secret of its unsealing key, the patch sets one: %s',
  async (name, isSet) => {
    fs.cpSync('test/compat/fixtures/0.4.0/gitops', folder, { recursive: true });
    edit('serverless.yml', /# (POSTERN_UNSEALING_KEY_SECRET): .*/, `$1: ${name}`);

    shell('git apply 2>&1', (await upgrade()).out);

    expect('POSTERN_UNSEALING_KEY_SECRET' in parse(read('serverless.yml')).provider.environment).toBe(isSet);
  },
);

it('a deleted file stays deleted, and a new address or key in postern.yaml does not reach the function', async () => {
  await init(['--store=r2://abc/bundles']);
  const before = read('wrangler.toml');
  shell('rm .githooks/pre-commit');
  edit('postern.yaml', /# url: .*/, 'url: https://postern.example.com');
  edit('postern.yaml', /ed25519:.*/, `ed25519:${'A'.repeat(43)}`);

  expect(await upgrade()).toEqual(NOTHING_TO_DO);
  expect(read('wrangler.toml')).toBe(before);
});

describe('a chart', () => {
  const IN_EACH_CLUSTER = ['--store=s3://bundles', '--url=https://postern.postern.svc'];
  const CENTRAL = ['--store=s3://bundles', '--platform=node', '--url=https://postern.internal:8443'];
  const moveTo = (url) => edit('postern.yaml', /^url: .*/m, `url: ${url}`);

  it.each([
    ['in each cluster gets a load balancer', IN_EACH_CLUSTER, () => moveTo('https://postern.internal')],
    ['for all clusters is called as a Service', CENTRAL, () => moveTo('https://postern-central.postern.svc')],
    ['for all clusters gets another port in `url`', CENTRAL, () => moveTo('https://postern.internal')],
    ['for all clusters loses its `sealingKey`', CENTRAL, () => edit('postern.yaml', /^sealingKey: .*/m, '')],
  ])('that is %s stays as it is, also without a record', async (_, flags, change) => {
    await init(flags);
    const before = read('values.yaml');
    change();

    expect(await upgrade()).toEqual(NOTHING_TO_DO);
    shell('rm postern/templates.json');
    expect(await upgrade()).toEqual(NOTHING_TO_DO);
    expect(read('values.yaml')).toBe(before);
  });

  it.each(['values.yaml', 'values.yaml postern/templates.json'])(
    'does not become a Lambda without %s',
    async (files) => {
      await init(IN_EACH_CLUSTER);
      moveTo('https://postern.internal');
      shell(`rm ${files}`);

      expect((await upgrade()).out).not.toContain('osls');
      expect(read('.github/workflows/policies.yml')).not.toContain('osls');
    },
  );

  it('for all clusters gets the annotations for reach only if it is new, and an upgrade names them', async () => {
    await init(CENTRAL);
    expect(parse(read('values.yaml')).service.annotations).toMatchObject({
      'service.beta.kubernetes.io/aws-load-balancer-target-group-attributes': 'preserve_client_ip.enabled=false',
      'networking.gke.io/internal-load-balancer-allow-global-access': 'true',
    });

    // As 0.6.0 wrote it.
    edit('values.yaml', / +# Without the next one.*\n.*\n/g, '');
    edit('postern/templates.json', / +# Without the next one.*?\\n.*?\\n/g, '');
    const before = read('values.yaml');
    expect((await upgrade()).err).toMatch(/preserve_client_ip.*\n.*allow-global-access/);
    expect(read('values.yaml')).toBe(before);

    edit(
      'values.yaml',
      '    networking.gke',
      '    networking.gke.io/internal-load-balancer-allow-global-access: "true"\n$&',
    );
    expect(await upgrade()).toEqual(NOTHING_TO_DO);
  });
});

it('a changed variable of a Worker, and an edit of the ApplicationSet that is replaced, are printed', async () => {
  await init(['--gitops', '--store=r2://abc/bundles']);
  edit('postern/templates.json', 'LEVEL = \\"warn', 'LEVEL = \\"info');
  edit('wrangler.toml', 'LEVEL = "warn', 'LEVEL = "info');
  edit('postern/argo-cd.yaml', 'project: default', 'project: platform');

  const { out } = await upgrade();

  expect(out).toContain('wrangler.toml\n  vars.POSTERN_LOG_LEVEL: "info" -> "warn"\n');
  expect(out).toContain('argo-cd.yaml\n  spec.template.spec.project: "platform" -> "default"\n');
});

it('lines that merge into a duplicate key are a conflict', async () => {
  await init(['--store=s3://bundles']);
  edit('postern/templates.json', '  timeout: 30\\n', '');
  edit('serverless.yml', '  timeout: 30\n', '');
  edit('serverless.yml', 'provider:\n', '$&  timeout: 10\n');

  expect((await upgrade()).err).toContain('serverless.yml.conflict');
});

it('lines that merge into a repeated table of TOML are a conflict, and the file stays as it is', async () => {
  await init(['--store=r2://abc/bundles']);
  edit('postern/templates.json', /\[observability\.traces\]\\n.*?\\n/, '');
  edit('wrangler.toml', /\[observability\.traces\]\n.*\n/, '');
  fs.appendFileSync(join(folder, 'wrangler.toml'), '\n[observability.traces]\nenabled = false\n');
  const before = read('wrangler.toml');

  expect((await upgrade()).err).toContain('wrangler.toml.conflict');
  expect(read('wrangler.toml')).toBe(before);
});

it('the workflow follows a new default branch of the remote, and never the branch that is checked out', async () => {
  await init(['--gitops', '--store=s3://bundles']);
  shell('git init -qb try-upgrade');
  expect(await upgrade()).toEqual(NOTHING_TO_DO);

  shell('git symbolic-ref refs/remotes/origin/HEAD refs/remotes/origin/trunk');
  expect(await upgrade()).toEqual(ALL_MERGED);
  expect(read('.github/workflows/policies.yml') + read('postern/ci/project.sh')).not.toMatch(/\bmain\b/);
});

it('a damaged record is refused, with the way out', async () => {
  await init([]);
  edit('postern/templates.json', '{', '<<<<<<<');

  expect(await upgrade()).toMatchObject({ code: 2, err: expect.stringContaining('restore it from Git') });
});

it('Git shows only postern/ as generated', async () => {
  await init([]);

  const attributes = shell('git init -q; git check-attr linguist-generated postern/ci/job.sh postern.yaml');
  expect(attributes.match(/\w+$/gm)).toEqual(['true', 'unspecified']);
});
