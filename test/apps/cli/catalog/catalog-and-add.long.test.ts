/** `postern catalog` and `postern add`. */
import { execFileSync } from 'node:child_process';
import { readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

let folder = '';
beforeEach(async () => {
  folder = temporaryFolder('library');
});

const run = (...args: readonly string[]) => runPostern(args);

describe('postern catalog', () => {
  it('lists policies by category', async () => {
    const { code, out } = await run('catalog');
    expect(code).toBe(0);
    expect(out).toMatch(/^Network\n {2}external-ips +Services must not claim/m);
  });

  it('finds policies that have all words', async () => {
    const { out } = await run('catalog', 'cve-2020-8554', 'HIGH', '-o', 'json');
    expect(JSON.parse(out)).toMatchObject([{ name: 'external-ips', severity: 'high', kubernetes: '1.30' }]);
  });

  it('searches the values of fields, and not their names', async () => {
    expect(await run('catalog', 'severity')).toMatchObject({ code: 2 });
  });

  it.each([
    ['cert-manager', 'certificate-issuers'],
    ['External Secrets', 'external-secret-keys'],
    ['Flux', 'flux-service-accounts'],
    ['Argo CD', 'argo-projects'],
  ])('finds the policy for %s, which serves no control of a standard', async (addOn, name) => {
    const { out } = await run('catalog', addOn, '-o', 'json');
    expect(JSON.parse(out).find((policy) => policy.name === name).controls).toEqual({});
  });

  it('says when no policy fits', async () => {
    expect(await run('catalog', 'xyzzy')).toMatchObject({ code: 2, err: 'postern: no policy has `xyzzy`\n' });
  });
});

describe('postern add', () => {
  it('copies a policy that warns, and does not overwrite it', async () => {
    expect(await run('add', 'external-ips', '--to', folder)).toMatchObject({ code: 0 });
    expect(await readdir(join(folder, 'external-ips'))).toContain('deny.yaml.off');
    expect((await run('test', folder)).out).toMatch(/ 0 failed/);
    const again = await run('add', 'external-ips', '--to', folder);
    expect(again).toMatchObject({ code: 2, err: expect.stringContaining('is there already') });
  });

  it('copies a policy that denies', async () => {
    expect(await run('add', 'ingress-snippets', '--deny', '--to', folder)).toMatchObject({ code: 0 });
    expect(await readdir(join(folder, 'ingress-snippets'))).not.toContain('deny.yaml.off');
    expect(await readFile(join(folder, 'ingress-snippets/binding.yaml'), 'utf8')).toContain('["Deny", "Audit"]');
    expect(await run('test', folder)).toMatchObject({ code: 0 });
    expect(await run('add', 'ingress-snippets', '--to', folder)).toMatchObject({
      out: '',
      err: expect.stringContaining('up to date'),
    });
  });

  it('shows what changed since an older copy, as a patch that keeps it denying and keeps its params', async () => {
    const file = (name: string) => join(folder, 'replicas', name);
    await run('add', 'replicas', '--to', folder);
    await rename(file('deny.yaml.off'), file('deny.yaml'));
    await writeFile(file('params.yaml'), 'mine');
    await writeFile(
      file('policy.yaml'),
      (await readFile(file('policy.yaml'), 'utf8')).replace('"deployments/scale"', ''),
    );
    const { code, out } = await run('add', 'replicas', 'probes', '--to', folder);
    expect(code).toBe(2);
    expect(out).toMatch(/^\+ +resources: .*deployments\/scale/m);
    expect(await readdir(folder)).not.toContain('probes');
    execFileSync('git', ['apply', '-p0'], { cwd: folder, input: out.replaceAll(`${folder}/`, '') });
    expect((await run('add', 'replicas', '--deny', '--to', folder)).out).toBe('');
    expect(await readFile(file('params.yaml'), 'utf8')).toBe('mine');
  });

  it.each([
    ['a misspelt name', ['external-ip'], 'unknown policy `external-ip`; did you mean `external-ips`?'],
    ['an unknown name', ['xyzzy'], 'unknown policy `xyzzy`; see `postern catalog`'],
    ['no name', [], 'no policy is given'],
  ])('%s copies nothing', async (_, names, message) => {
    expect(await run('add', ...names, '--to', join(folder, 'none'))).toMatchObject({
      code: 2,
      err: expect.stringContaining(message),
    });
    await expect(readdir(join(folder, 'none'))).rejects.toThrow('ENOENT');
  });
});

describe('postern add --enforce', () => {
  const add = (...args) => run('add', ...args, '--to', folder);
  const bindingOf = (name) => readFile(join(folder, name, 'binding.yaml'), 'utf8');
  const extend = async (name, text) => writeFile(join(folder, name, 'binding.yaml'), (await bindingOf(name)) + text);
  const RULE = '[{apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [pods]}]';

  it('switches the copies of a standard and no others, and a second run changes nothing', async () => {
    await add('--standard', 'cis');
    const names = await readdir(folder);
    await add('replicas');

    expect((await add('--standard', 'cis', '--enforce')).code).toBe(0);
    expect((await add('--standard', 'cis', '--enforce')).out).not.toContain('denies now');
    for (const name of names)
      expect(await bindingOf(name)).toBe(await readFile(`policies/${name}/deny.yaml.off`, 'utf8'));
    expect(await bindingOf('replicas')).not.toContain('Deny');
  });

  it('keeps the selectors, exclusions and comments of a binding', async () => {
    await add('image-registries');
    await extend(
      'image-registries',
      `  matchResources:\n    # Only shops.\n    namespaceSelector: {matchLabels: {shop: "yes"}}\n    excludeResourceRules: ${RULE}\n`,
    );
    await add('image-registries', '--enforce');

    const text = await bindingOf('image-registries');
    const namespaceSelector = { matchLabels: { shop: 'yes' } };
    const [own, ...workloads] = ['', 'apps', 'batch'].map((group) => ({ apiGroups: [group] }));
    expect(text).toContain('# Only shops.');
    expect(parseAllDocuments(text).map((document) => document.toJS().spec)).toMatchObject([
      {
        validationActions: ['Deny', 'Audit'],
        paramRef: { parameterNotFoundAction: 'Deny' },
        matchResources: { namespaceSelector, excludeResourceRules: [own, ...workloads] },
      },
      { validationActions: ['Warn', 'Audit'], matchResources: { namespaceSelector, resourceRules: workloads } },
    ]);
    expect((await run('lint', folder)).code).toBe(0);
  });

  it('a binding whose name is an anchor keeps its policy', async () => {
    await add('latest-tag');
    const before = (await bindingOf('latest-tag'))
      .replace(' name: ', '$&&own ')
      .replace(/policyName: .*/, 'policyName: *own');
    await writeFile(join(folder, 'latest-tag/binding.yaml'), before);

    expect(await add('latest-tag', '--enforce')).toMatchObject({ code: 0 });
    expect(await bindingOf('latest-tag')).toMatch(/&own .*Deny.*name: latest-tag-workloads.*policyName: latest-tag\n/s);
  });

  it.each(['', '  # Ours.\n'])('a binding with CRLF and the edit %j keeps its line ends', async (edit) => {
    await add('latest-tag');
    const before = (await bindingOf('latest-tag')) + edit;
    await writeFile(join(folder, 'latest-tag/binding.yaml'), before.replaceAll('\n', '\r\n'));

    const { out } = await add('latest-tag', '--enforce');

    expect(out.includes('with your edits')).toBe(edit !== '');
    expect(await bindingOf('latest-tag')).toContain('Deny');
    expect(await bindingOf('latest-tag')).not.toMatch(/(?<!\r)\n|\r\r/);
  });

  it.each([
    ['an edit that collides', `  matchResources: {resourceRules: ${RULE}}\n`, 'spec.matchResources.resourceRules'],
    ['broken YAML', '  matchResources: {', 'latest-tag/binding.yaml: '],
  ])('switches nothing if one binding has %s', async (_, edit, message) => {
    await add('replicas', 'latest-tag');
    await extend('latest-tag', edit);

    expect(await add('replicas', 'latest-tag', '--enforce')).toMatchObject({
      code: 2,
      err: expect.stringContaining(message),
    });
    expect(await bindingOf('replicas')).not.toContain('Deny');
  });
});
