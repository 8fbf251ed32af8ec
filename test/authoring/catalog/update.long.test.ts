/** `postern add --update`, on copies of earlier releases that teams have edited. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { beforeEach, describe, expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { policyUpdates } from '#apps/cli/connect/policy-updates.ts';
import { listPolicyChanges } from '#authoring/catalog/changes.ts';
import { shippedOrigin, writeOrigin } from '#authoring/catalog/origin.ts';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { withTouchingEdits } from '#authoring/catalog/touching-edits.ts';
import { compileSources, readManifests } from '#authoring/files';
import { loadPolicies, viewOf } from '#engine/policy';
import { testIo } from '../../support/fake-io.ts';
import { compile, exception, object, policy, requestOf } from '../../support/fixtures/manifests.ts';
import { decide } from '../../support/fixtures/policies.ts';
import { missing } from '../../support/missing.ts';
import { random } from '../../support/random.ts';
import { runPostern } from '../../support/run-postern.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const COMMITS = { '0.5.0': 'cac01ea', '0.6.0': '1cfc54b' };
const RELEASES = Object.fromEntries(
  Object.keys(COMMITS).map((release) => [
    release,
    JSON.parse(gunzipSync(readFileSync(`deploy/upgrade-from/policies-${release}.json.gz`))),
  ]),
);
/** The policies that those releases had. */
const NAMES = SHIPPED_NAMES.filter((name) => name in RELEASES['0.6.0']);

let folder = '';
beforeEach(() => {
  folder = temporaryFolder('update');
});

const run = (args, env = { PATH: process.env.PATH }) => runPostern(args, { env });
const update = (...args) => run(['add', '--update', '--to', folder, ...args]);

const read = (path) => readFileSync(join(folder, path), 'utf8');
const shipped = (path) => readFileSync(join('policies', path), 'utf8');
function write(path, text) {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  writeFileSync(join(folder, path), text);
}
function edit(path, from, to) {
  expect(read(path)).toContain(from);
  write(path, read(path).replace(from, to));
}
const append = (path, text) => write(path, read(path) + text);
const snapshot = () =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !/^\.origin$|\.conflict$/.test(entry.name))
    .map((entry) => readFileSync(join(entry.parentPath, entry.name), 'utf8'));

/** As `postern add` of that release did. */
function copy(name, { release = '0.6.0', deny = false } = {}) {
  for (const [file, text] of Object.entries(RELEASES[release][name])) write(`${name}/${file}`, text);
  const denying = join(folder, name, 'deny.yaml.off');
  if (deny && existsSync(denying)) renameSync(denying, join(folder, name, 'binding.yaml'));
}

describe.each(Object.keys(RELEASES))('the copies of %s', (release) => {
  // The next test has the copies that deny.
  it('become those of this release, and a second run changes nothing', async () => {
    for (const name of NAMES) copy(name, { release });

    const { code, out } = await update();
    const again = await run(['add', ...NAMES, '--to', folder]);

    expect([code, again.out]).toEqual([0, '']);
    expect(read('probes/binding.yaml')).not.toContain('"Deny"');
    expect(out.split('\n').filter((line) => line.startsWith(folder))).toHaveLength(NAMES.length);
    expect(out).toMatch(/topology-spread is updated, stricter: a constraint without .*; looser: an update only warns/);
    expect(out).toContain('anonymous-access is updated, neither stricter nor looser');
    expect(out.includes('the Deployments of Knative')).toBe(release === '0.5.0');
    expect((await update()).out.replaceAll(/.* is up to date\n/g, '')).toBe('');
  });

  // The merge is the same for each release, so the short form has only the newer one.
  it.runIf(RUNS_ALL || release === '0.6.0')('keep their Deny and the usual edits, in each policy', async () => {
    for (const name of NAMES) {
      copy(name, { release, deny: true });
      write(
        `${name}/policy.yaml`,
        `${read(`${name}/policy.yaml`).replace("['kube-system'", "['kube-system', 'ours'")}# Reviewed.\n`,
      );
      append(`${name}/test/tests.yaml`, '\n# Our tests follow.\n');
    }

    expect(await update()).toMatchObject({ code: 0, out: expect.not.stringContaining('conflict') });
    expect((await update()).out.replaceAll(/.* is up to date\n/g, '')).toBe('');
    for (const name of NAMES) {
      if (RELEASES[release][name]['deny.yaml.off'])
        expect(read(`${name}/binding.yaml`)).toBe(shipped(`${name}/deny.yaml.off`));
      const expected = shipped(`${name}/policy.yaml`).replace("['kube-system'", "['kube-system', 'ours'");
      expect(read(`${name}/policy.yaml`).split('# Reviewed.\n')).toHaveLength(2);
      expect(read(`${name}/policy.yaml`).replace('# Reviewed.\n', '')).toBe(expected);
      expect(read(`${name}/test/tests.yaml`).replace('\n# Our tests follow.\n', '')).toBe(
        shipped(`${name}/test/tests.yaml`),
      );
    }
  });

  const listing = spawnSync('git', ['ls-tree', '-r', COMMITS[release], 'policies'], { encoding: 'utf8' });
  it.runIf(listing.status === 0 || missing(`the commit ${COMMITS[release]}: fetch the whole history`))(
    'are in the package as they were released',
    () => {
      const blobOf = (text) =>
        createHash('sha1')
          .update(`blob ${Buffer.byteLength(text)}\0${text}`)
          .digest('hex');
      const packed = Object.entries(RELEASES[release]).flatMap(([name, files]) =>
        Object.entries(files).map(([file, text]) => `100644 blob ${blobOf(text)}\tpolicies/${name}/${file}`),
      );
      expect(packed.sort()).toEqual(listing.stdout.trim().split('\n').sort());
    },
  );
});

it('each policy whose rules have changed since 0.6.0 says how, unless only a message has', () => {
  const hasChanged = (name) =>
    ['policy.yaml', 'deny.yaml.off'].some(
      (file) => RELEASES['0.6.0'][name][file] && RELEASES['0.6.0'][name][file] !== shipped(`${name}/${file}`),
    );
  const isSilent = (name) => listPolicyChanges(name).length === listPolicyChanges(name, '0.6.0').length;

  expect(NAMES.filter(hasChanged).filter(isSilent)).toEqual(['external-ips', 'pod-exec', 'privileged-containers']);
});

it('params, deleted files and line ends stay', async () => {
  copy('replicas');
  edit('replicas/params.yaml', '"2"', '"3"');
  rmSync(join(folder, 'replicas/test'), { recursive: true });
  write('replicas/policy.yaml', read('replicas/policy.yaml').trimEnd().replaceAll('\n', '\r\n'));

  await update('replicas');

  expect(read('replicas/params.yaml')).toContain('"3"');
  expect(existsSync(join(folder, 'replicas/test'))).toBe(false);
  expect(read('replicas/policy.yaml')).toBe(shipped('replicas/policy.yaml').replaceAll('\n', '\r\n'));
});

describe('a binding that denies, and has a selector', () => {
  const SELECTOR = '  matchResources:\n    # Only shops.\n    namespaceSelector: {matchLabels: {shop: "yes"}}\n';
  const bindings = () => parseAllDocuments(read('probes/binding.yaml')).map((document) => document.toJS().spec);
  const namespaceSelector = { matchLabels: { shop: 'yes' } };
  const SPLIT = [
    {
      validationActions: expect.arrayContaining(['Deny']),
      matchResources: { namespaceSelector, excludeResourceRules: [{}] },
    },
    { validationActions: ['Warn', 'Audit'], matchResources: { namespaceSelector, resourceRules: [{}] } },
  ];

  it.each([true, false])('gives that to each new binding; it came by --deny: %s', async (deny) => {
    copy('probes', { deny });
    if (!deny) edit('probes/binding.yaml', '["Warn", "Audit"]', '[Deny]');
    append('probes/binding.yaml', SELECTOR);

    expect((await update()).code).toBe(0);
    expect(bindings()).toMatchObject(SPLIT);
    expect(read('probes/binding.yaml')).toContain('# Only shops.');
  });

  it('is the same after a run that was killed before its last write', async () => {
    copy('probes', { deny: true });
    append('probes/binding.yaml', SELECTOR);
    append('probes/policy.yaml', '# Reviewed.\n');
    await update();
    const whole = snapshot();
    write('probes/.origin', JSON.stringify({ format: 1, changes: 0, files: RELEASES['0.6.0'].probes }));

    expect(await update()).toMatchObject({ code: 0, out: expect.stringContaining('looser') });
    expect(snapshot()).toEqual(whole);
  });
});

describe('an edit that conflicts', () => {
  beforeEach(() => {
    copy('bare-pods');
    copy('probes');
    edit('bare-pods/policy.yaml', "restartPolicy != 'Always'", "restartPolicy == 'Never'");
  });

  it('leaves that copy as it was, also in a second run, and the others are updated', async () => {
    const before = ['policy.yaml', 'test/tests.yaml'].map((file) => read(`bare-pods/${file}`));

    for (const _ of [1, 2])
      expect(await update()).toMatchObject({ code: 1, out: expect.stringMatching(/Resolve \S+policy.yaml.conflict/) });
    expect(['policy.yaml', 'test/tests.yaml'].map((file) => read(`bare-pods/${file}`))).toEqual(before);
    expect(read('bare-pods/policy.yaml.conflict')).toMatch(/<<<<<<< yours\n.*'Never'[\s\S]*velero/);
    expect(read('probes/policy.yaml')).toBe(shipped('probes/policy.yaml'));
  });

  it('is done once it is resolved', async () => {
    await update();
    const resolved = shipped('bare-pods/policy.yaml').replace("!= 'Always'", "== 'Never'");
    write('bare-pods/policy.yaml', resolved);
    rmSync(join(folder, 'bare-pods/policy.yaml.conflict'));

    expect(await update()).toMatchObject({ code: 0, out: expect.stringContaining('looser: the Pods that Velero') });
    expect([read('bare-pods/policy.yaml'), read('bare-pods/test/tests.yaml')]).toEqual([
      resolved,
      shipped('bare-pods/test/tests.yaml'),
    ]);
  });
});

it('lines that merge into a policy which does not compile are a conflict', async () => {
  copy('storage-sizes');
  append('storage-sizes/policy.yaml', "  - expression: variables.class != 'old'\n");
  const before = snapshot();

  expect((await update()).code).toBe(1);
  expect(snapshot()).toEqual(before);

  const marked = read('storage-sizes/policy.yaml.conflict');
  expect(marked).toContain('<<<<<<< yours');
  expect(marked.replace(/^<{7} yours\n(.*?)^={7}\n.*?^>{7} .*?\n/gms, '$1')).toBe(read('storage-sizes/policy.yaml'));
});

describe('a field that both the team and the release have added', () => {
  const FIELD = '    reason: Forbidden\n';
  const withField = (line, place) => {
    copy('latest-tag');
    const text = read('latest-tag/policy.yaml');
    expect(text).not.toContain('reason:');
    write('latest-tag/policy.yaml', place ? text.replace(`    ${place}:`, `${line}    ${place}:`) : text + line);
  };

  it.each(
    [FIELD, '    reason: "Forbidden" # Ours.\n'].flatMap((line) =>
      ['messageExpression', 'message', ''].map((place) => [line, place]),
    ),
  )('is there once afterwards: %j before %j', async (line, place) => {
    withField(line, place);

    expect(await update()).toMatchObject({ code: 0, out: expect.stringContaining('is updated') });
    expect(parse(read('latest-tag/policy.yaml'))).toEqual(parse(shipped('latest-tag/policy.yaml')));
  });

  it('with another value is a conflict with markers, and no run ends well until it is resolved', async () => {
    withField(FIELD.replace('Forbidden', 'Invalid'));
    expect((await update()).code).toBe(1);
    const marked = read('latest-tag/policy.yaml.conflict');
    expect(marked).toContain('<<<<<<< yours');
    rmSync(join(folder, 'latest-tag/policy.yaml.conflict'));

    for (const text of [marked, `${shipped('latest-tag/policy.yaml')}    reason: Invalid\n`]) {
      write('latest-tag/policy.yaml', text);
      for (const _ of [1, 2])
        expect(await update()).toMatchObject({ code: 1, out: expect.stringMatching(/not compile.*policy.yaml:\d+/) });
    }

    write('latest-tag/policy.yaml', shipped('latest-tag/policy.yaml').replace('reason: Forbidden', 'reason: Invalid'));
    expect((await update()).code).toBe(0);
  });
});

it('a new copy has a record, from which a later release merges', async () => {
  await run(['add', 'probes', '--to', folder]);
  const record = JSON.parse(read('probes/.origin'));
  expect(record.files['policy.yaml']).toBe(shipped('probes/policy.yaml'));

  // As if this release were the earlier one, and the library had raised the severity since.
  const earlier = (text) => text.replace('severity: medium', 'severity: low');
  write(
    'probes/.origin',
    JSON.stringify({ ...record, files: { ...record.files, 'policy.yaml': earlier(record.files['policy.yaml']) } }),
  );
  write('probes/policy.yaml', `${earlier(read('probes/policy.yaml'))}# Reviewed.\n`);

  await update();
  expect(read('probes/policy.yaml')).toBe(`${shipped('probes/policy.yaml')}# Reviewed.\n`);
});

it('params stay also where the release has changed their default', async () => {
  copy('replicas');
  edit('replicas/params.yaml', '"2"', '"3"');
  const files = { ...RELEASES['0.6.0'].replicas, 'params.yaml': read('replicas/params.yaml') };
  write('replicas/.origin', JSON.stringify({ format: 1, changes: 1, files }));

  expect((await update()).code).toBe(0);
  expect(read('replicas/params.yaml')).toContain('"3"');
});

const NEWER = JSON.stringify({ format: 1, changes: 99, files: {} });

it.each([
  [
    'a policy of its own under that name',
    () => write('probes/policy.yaml', shipped('replicas/policy.yaml')),
    [],
    0,
    'is not a copy',
  ],
  ['a copy of a newer release', () => write('probes/.origin', NEWER), [], 1, 'from a newer postern'],
  ['a copy from before 0.5.0', () => write('probes/deny.yaml', ''), [], 1, 'older than 0.5.0'],
  ['a damaged record', () => write('probes/.origin', '<<<<<<<'), [], 2, '.origin` is damaged'],
  ['a name without a copy', () => {}, ['probes', 'replicas'], 2, '`postern add replicas` copies the policy'],
  ['a misspelt name', () => {}, ['probe'], 2, 'did you mean `probes`?'],
  ['a standard without copies', () => {}, ['--standard', 'cis'], 2, 'has no copy to update'],
  ['--enforce beside it', () => {}, ['--enforce'], 2, 'are two steps'],
])('%s changes nothing', async (_, prepare, args, code, words) => {
  copy('probes');
  prepare();
  const before = snapshot();

  const result = await update(...args);

  expect([result.code, result.out + result.err]).toEqual([code, expect.stringContaining(words)]);
  expect(snapshot()).toEqual(before);
});

it.each([
  ['a renamed folder', 'replicas', 'mine', /mine is skipped: an update needs the shipped names/],
  ['a renamed file', 'replicas/policy.yaml', 'replicas/mine.yaml', /replicas is skipped: an update needs/],
  ['a deeper folder', 'replicas', 'team/replicas', /replicas is skipped: `postern add --update --to \S+team` updates/],
])('a copy with %s is named', async (_, from, to, line) => {
  await run(['add', 'probes', 'replicas', '--to', folder]);
  mkdirSync(join(folder, 'team'));
  renameSync(join(folder, from), join(folder, to));

  expect(await update()).toMatchObject({ code: 0, out: expect.stringMatching(line) });
  expect((await update()).out).not.toContain('probes is skipped');
  expect((await update('probes')).out).not.toContain('skipped');
});

it('without Git, an edited copy stays as it was', async () => {
  copy('probes');
  append('probes/policy.yaml', '# Reviewed.\n');
  const before = snapshot();

  expect(await run(['add', '--update', '--to', folder], { PATH: folder })).toMatchObject({
    code: 2,
    err: expect.stringContaining('install Git'),
  });
  expect(snapshot()).toEqual(before);
});

it.each([
  ['neighbouring lines', 'A\nb\n', 'a\nb\n', 'a\nB\n', 'A\nB\n'],
  ['a line, and an insertion after it', 'A\n', 'a\n', 'a\nb\n', 'A\nb\n'],
  ['two new items', '- mine\n', '', '- theirs\n', '- mine\n- theirs\n'],
  ['two new parts of one expression', 'a &&\n', '', 'b ||\n', undefined],
  ['an item that the team has already', '- theirs\n- mine\n', '', '- theirs\n', undefined],
  ['a field that both add', 'a\nb: 1\n', 'a\n', 'A\nb: 1\n', 'A\nb: 1\n'],
  ['one line', 'A\n', 'a\n', 'B\n', undefined],
  ['an insertion into deleted lines', 'a\nx\nb\n', 'a\nb\n', '', undefined],
])('edits of %s', (_, yours, old, theirs, expected) => {
  expect(withTouchingEdits(`<<<<<<< yours\n${yours}||||||| old\n${old}=======\n${theirs}>>>>>>> new\n`)).toBe(expected);
});

describe('doctor', () => {
  const findings = (io = testIo()) => policyUpdates({ policies: [folder] }, io);

  it('names the copies that have an update, in a warning, until they have it', async () => {
    copy('probes');
    copy('replicas', { release: '0.5.0' });
    await run(['add', 'latest-tag', '--to', folder]);
    append('latest-tag/policy.yaml', '# Reviewed.\n');

    const message = `this release has an update for probes, replicas: run \`postern add --update --to ${folder}\``;
    expect(await findings()).toEqual([{ check: 'shipped policies', result: 'ok', warning: true, message }]);
    await update();
    expect(await findings()).toEqual([]);
  });

  it('does not fail for a damaged record, nor without the library', async () => {
    copy('probes');
    write('probes/.origin', '');

    expect(await findings()).toMatchObject([{ result: 'ok', message: expect.stringContaining('is damaged') }]);
    expect(await findings({ ...testIo(), built: new URL(`file://${folder}/dist/`) })).toEqual([]);
  });
});

describe('a conflict that the team declines', () => {
  beforeEach(async () => {
    copy('bare-pods');
    edit('bare-pods/policy.yaml', "restartPolicy != 'Always'", "restartPolicy == 'Never'");
    await update();
    rmSync(join(folder, 'bare-pods/policy.yaml.conflict'));
  });

  it.each(['', '# Reviewed.\n'])('leaves the whole copy, and claims no fix, also after the edit %j', async (text) => {
    append('bare-pods/policy.yaml', text);
    const before = snapshot();

    for (const _ of [1, 2])
      expect(await update()).toMatchObject({ code: 0, out: expect.stringContaining('is unchanged: you have kept') });
    expect(snapshot()).toEqual(before);
    expect(await policyUpdates({ policies: [folder] }, testIo())).toEqual([]);
  });

  it('is offered again by a later release', async () => {
    const record = JSON.parse(read('bare-pods/.origin'));
    record.files['policy.yaml'] += '# Of the release that was declined.\n';
    write('bare-pods/.origin', JSON.stringify(record));

    expect((await update()).code).toBe(1);
    expect(read('bare-pods/policy.yaml.conflict')).toContain('velero');
  });
});

it('names a check that it renames, and the exception that needs an edit, also beside a broken draft', async () => {
  const check = 'an-ingress-must-encrypt-70a664';
  const plain = exception('plain-http', {
    policies: ['ingress-tls', 'probes'],
    checks: [check],
    expires: '2099-01-01',
  });
  for (const name of ['ingress-tls', 'probes']) copy(name);
  write('exception.json', JSON.stringify(plain));
  write('draft.json', JSON.stringify(policy('draft', 'objct.name')));

  const { code, out } = await update();
  expect([code, out]).toEqual([1, expect.stringContaining('edit the exception plain-http')]);

  expect(await update()).toMatchObject({ code: 1, out: expect.stringMatching(/not compile.*plain-http/) });

  edit('exception.json', check, new RegExp(`${check} is renamed to (\\S+)`).exec(out)[1]);
  expect((await update()).code).toBe(0);
  rmSync(join(folder, 'draft.json'));
  expect((await run(['lint', folder])).code).toBe(0);
});

it('bindings that cannot be split are a conflict, also where their lines would merge', async () => {
  copy('replicas', { deny: true });
  const inGroup = (env) =>
    read('replicas/binding.yaml').replace(
      'name: replicas\n',
      `name: ${env}\n  annotations: {postern/clusters: env=${env}}\n`,
    );
  const narrowed = parseAllDocuments(inGroup('test'))[0].toJS();
  const resourceRules = [
    { apiGroups: ['apps'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['deployments'] },
  ];
  narrowed.spec.matchResources = { resourceRules };
  write('replicas/binding.yaml', `${JSON.stringify(narrowed)}\n---\n${inGroup('dev')}`);
  const before = snapshot();

  expect((await update()).code).toBe(1);
  expect(snapshot()).toEqual(before);
});

it('a new binding whose name the team has taken leaves the copy as it was', async () => {
  copy('probes', { deny: true });
  write('own.yaml', shipped('probes/binding.yaml').replace('name: probes', 'name: probes-workloads'));
  const before = snapshot();

  expect(await update()).toMatchObject({ code: 1, out: expect.stringContaining('would not compile') });
  expect(snapshot()).toEqual(before);
});

describe("with a team's own layout of bindings", () => {
  const SEED = Number(process.env.POSTERN_TEST_SEED ?? 1);
  /** The release after 0.6.0 gave these new bindings or new kinds. */
  const CHANGED = ['replicas', 'probes', 'required-labels', 'storage-sizes', 'topology-spread', 'owner-labels'];
  const KINDS = { Deployment: 'apps/v1', StatefulSet: 'apps/v1', Service: 'v1', PersistentVolumeClaim: 'v1' };

  function writeLayout(name, { pick, chance, int }) {
    const documents = Array.from({ length: 1 + int(3) }, (_, index) => {
      let text = RELEASES['0.6.0'][name][chance(0.7) ? 'deny.yaml.off' : 'binding.yaml'];
      const group = chance(0.8) ? `  annotations: {postern/clusters: env=${pick(['dev', 'prod'])}}\n` : '';
      const own = index === 0 && chance(0.4) ? name : `${pick([name, 'ours'])}-${index}`;

      text = text.replace(`  name: ${name}\n`, `  name: ${own}\n${group}`);
      if (chance(0.4)) text = text.replace(`    name: ${name}\n`, '    name: our-param\n');
      const rules = '[{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]';
      return chance(0.25) ? text.replace('spec:\n', `spec:\n  matchResources: {resourceRules: ${rules}}\n`) : text;
    });

    if (documents.length > 1 && chance(0.3)) write('own-binding.yaml', documents.pop());
    write(`${name}/binding.yaml`, documents.join('---\n'));
  }

  /** By request, cluster and param: the bindings that the engine lets deny it, if the policy fails for everything. */
  async function denials(name) {
    const { documents } = await compileSources(await readManifests([folder], testIo()));
    const failing = { matchConditions: [], variables: [], validations: [{ expression: 'false' }] };
    const manifests = documents.map(({ kind, object }) =>
      kind === 'ValidatingAdmissionPolicy' ? { ...object, spec: { ...object.spec, ...failing } } : object,
    );
    const compiled = compile([...manifests, object('ConfigMap', 'our-param', 'kube-system')]);

    const found = [];
    for (const env of ['dev', 'prod', 'other']) {
      const set = loadPolicies(viewOf(compiled, { labels: { env } }));
      for (const [kind, apiVersion] of Object.entries(KINDS)) {
        for (const operation of ['CREATE', 'UPDATE']) {
          const request = { ...requestOf({ ...object(kind, name), apiVersion }), operation };
          const denied = decide(set, 'validate', request).decisions.filter(({ action }) => action === 'Deny');
          const { resource } = request.resource;
          found.push(
            ...denied.map(({ binding, param }) => ({ binding, operation, resource, scope: `${env} ${param}` })),
          );
        }
      }
    }
    return found;
  }

  it.each(Array.from({ length: RUNS_ALL ? 300 : 12 }, (_, index) => SEED + index))(
    'seed %d: Deny reaches no new cluster or param, each new kind is named, and a copy changes whole or not at all',
    async (seed) => {
      const name = CHANGED[seed % CHANGED.length];
      copy(name);
      writeLayout(name, random(seed));
      const [files, before] = [snapshot(), await denials(name)];

      const { code, out } = await update();
      if (code !== 0) {
        rmSync(join(folder, name, 'binding.yaml.conflict'));
        expect((await update()).out).toContain('is unchanged');
        expect(snapshot()).toEqual(files);
        return;
      }

      expect(read(`${name}/policy.yaml`)).toBe(shipped(`${name}/policy.yaml`));
      const after = await denials(name);
      const scopesOf = (found) => new Set(found.map(({ scope }) => scope));
      const keyOf = ({ binding: _, ...request }) => JSON.stringify(request);
      for (const denial of after.filter((found) => !before.map(keyOf).includes(keyOf(found))))
        expect(out).toMatch(
          new RegExp(`${denial.binding} now also denies.* ${denial.operation} [^A-Z]*${denial.resource}`),
        );
      expect(scopesOf(after)).toEqual(scopesOf(before));
    },
  );
});

it('a release that changes only a comment of the denying bindings warns of no binding', async () => {
  await run(['add', 'latest-tag', '--deny', '--to', folder]);
  const origin = await shippedOrigin('latest-tag', testIo());
  const commented = `# An old remark.\n${shipped('latest-tag/deny.yaml.off')}`;
  await writeOrigin(join(folder, 'latest-tag'), {
    ...origin,
    files: new Map([...origin.files, ['deny.yaml.off', commented]]),
  });
  write('latest-tag/binding.yaml', commented);

  const { code, out } = await update();

  expect([code, read('latest-tag/binding.yaml')]).toEqual([0, shipped('latest-tag/deny.yaml.off')]);
  expect(out).not.toContain('may deny');
});
