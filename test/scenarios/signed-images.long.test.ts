/** `check`, `import` and `add` with signed images in a registry on loopback. */

import { execFile } from 'node:child_process';
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { startTlsServer } from '../runtime/faults.ts';
import { attestorOf, podOf } from '../support/images/documents.ts';
import { startRegistry } from '../support/images/registry.ts';
import { GITHUB, newKey, newSigstore, PROVENANCE, push, sign } from '../support/images/signing.ts';
import { runPostern } from '../support/run-postern.ts';
import { NODE } from '../support/short-lived-node.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const [registry, sigstore, home] = [await startRegistry(), await newSigstore(), temporaryFolder()];
afterAll(() => registry.close());
const [a, b, ci] = [
  newKey(),
  newKey(),
  await sigstore.signer('https://git.test/shop/release.yml', 'https://git.test/shop'),
];
const glob = `${registry.host}/shop/*`;
const images = {
  unsigned: push(registry),
  signedByA: await sign(push(registry), a),
  signedByBoth: await sign(await sign(push(registry), a), b),
  keyless: await sign(push(registry), ci),
  attested: await sign(push(registry), a, 'bundle', { type: PROVENANCE }),
};

async function run(args, input) {
  const { code, out, err } = await runPostern(args, { stdin: JSON.stringify(input) });
  return { code, text: out + err };
}
const check = (folder, { tagged }, ...flags) => run(['check', '-', '-f', folder, ...flags], podOf([tagged, 'nginx']));
const saying = (code, text) => ({ code, text: expect.stringContaining(text) });

it('check calls registries only with --verify-images', async () => {
  registry.requests.length = 0;
  const folder = join(home, 'added');
  await run(['add', 'image-signatures', 'image-pinning', '--deny', '--to', folder]);
  await run(['add', 'latest-tag', '--to', folder]);
  await writeFile(
    join(folder, 'image-signatures/attestor.yaml'),
    JSON.stringify(attestorOf({ images: [glob], key: a.pem, transparencyLog: false })),
  );
  expect(await run(['test', folder])).toEqual(saying(0, '0 failed'));
  const offline = await check(folder, images.signedByA);
  expect(offline).toEqual(saying(3, 'image-signatures: binding image-signatures is skipped'));
  expect(offline.text).toContain('latest-tag');
  expect(registry.requests).toEqual([]);
  expect(await check(folder, images.signedByA, '--verify-images')).toMatchObject({ code: 0 });
  expect(await check(folder, images.unsigned, '--verify-images', '--explain')).toEqual(
    saying(1, 'it has no signature'),
  );
});

it('add --trusted-root keeps the old root when the new one is none', async () => {
  const add = (input) => run(['add', '--trusted-root', '-', '--to', home], input);
  expect(await add(sigstore.root)).toEqual(saying(0, 'trusted-root.yaml'));
  expect(await add({ message: 'not found' })).toEqual(saying(2, 'not a trusted root'));
  expect(await readFile(join(home, 'trusted-root.yaml'), 'utf8')).toContain('rekor.test');
});

it('add --trusted-root takes the two lines that gh prints', async () => {
  const [authority] = sigstore.root.certificateAuthorities;
  const line = (uri) => JSON.stringify({ ...sigstore.root, certificateAuthorities: [{ ...authority, uri }] });
  const folder = join(home, 'roots');
  const add = async (...lines) => {
    const { code, out, err } = await runPostern(['add', '--trusted-root', '-', '--to', folder], {
      stdin: `${lines.join('\r\n')}\r\n`,
    });
    return { code, text: out + err };
  };
  const [ofSigstore, ofGitHub] = [line('https://fulcio.sigstore.dev'), line('fulcio.githubapp.com')];
  expect(await add(ofSigstore, ofGitHub)).toEqual(
    saying(0, 'trusted-root-github.yaml, for attestors with `trustedRoot: github`'),
  );
  expect(await add(ofGitHub, line('other.test'))).toEqual(saying(2, 'give one line'));
  expect(await add(JSON.stringify({ mediaType: sigstore.root.mediaType }))).toEqual(saying(2, 'is empty'));
  expect(await readFile(join(folder, 'trusted-root.yaml'), 'utf8')).toMatch(/postern\/fetched: .*fulcio.sigstore.dev/s);
  expect(await readFile(join(folder, 'trusted-root-github.yaml'), 'utf8')).toMatch(
    /name: github.*fulcio.githubapp.com/s,
  );
});

describe('with onUnavailable: Allow, check', () => {
  const folderFor = async (host) => {
    const folder = await mkdtemp(join(home, 'lenient-'));
    await run(['add', 'image-signatures', '--deny', '--to', folder]);
    const spec = { images: [`${host}/shop/*`], key: a.pem, transparencyLog: false, onUnavailable: 'Allow' };
    await writeFile(join(folder, 'image-signatures/attestor.yaml'), JSON.stringify(attestorOf(spec)));
    return folder;
  };

  it('gives the warning of the webhook', async () => {
    const down = await startRegistry({ fault: () => [503] });
    onTestFinished(down.close);
    const image = push(down);
    expect(await check(await folderFor(down.host), image, '--verify-images')).toEqual(saying(0, '1 object: 1 warned'));
  });

  it('denies a private certificate authority until NODE_EXTRA_CA_CERTS has it', async () => {
    const server = await startTlsServer(registry.handle);
    onTestFinished(server.close);
    const [folder, pod, authority] = [await folderFor(server.host), join(home, 'pod.json'), join(home, 'ca.pem')];
    await writeFile(pod, JSON.stringify(podOf([images.signedByA.pinned.replace(registry.host, server.host)])));
    await writeFile(authority, server.certificate);
    const args = ['check', pod, '-f', folder, '--verify-images'];
    expect(await run(args)).toEqual(saying(1, 'DEPTH_ZERO_SELF_SIGNED_CERT'));
    const env = { ...process.env, NODE_EXTRA_CA_CERTS: authority };
    const trusting = await new Promise((resolve) => {
      execFile(NODE, ['dist/postern.mjs', ...args], { env }, (error, text) =>
        resolve({ code: error?.code ?? 0, text }),
      );
    });
    expect(trusting).toEqual(saying(0, '1 allowed'));
  });
});

describe('import', () => {
  const metadata = { name: 'signed' };
  const rule = (item) => ({
    apiVersion: 'kyverno.io/v1',
    kind: 'ClusterPolicy',
    metadata,
    spec: {
      rules: [
        {
          name: 'images',
          match: { any: [{ resources: { kinds: ['Pod'] } }] },
          verifyImages: [{ imageReferences: [`${glob}:*`], failureAction: 'Enforce', ...item }],
        },
      ],
    },
  });
  const entry = (one, count) => ({ attestors: [{ count, entries: [one] }] });
  const keys = (publicKeys, count) => entry({ keys: { publicKeys, rekor: { ignoreTlog: true } } }, count);
  const byKey = { cosign: { key: { data: a.pem }, ctlog: { insecureIgnoreTlog: true } } };
  const imagePolicy = (attestor, call = 'verifyImageSignatures(image, [attestors.ours])') => ({
    apiVersion: 'policies.kyverno.io/v1',
    kind: 'ImageValidatingPolicy',
    metadata,
    spec: {
      matchConstraints: {
        resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
      },
      matchImageReferences: [{ glob }],
      attestors: [{ name: 'ours', ...attestor }],
      attestations: [{ name: 'slsa', intoto: { type: PROVENANCE } }],
      validations: [{ expression: `images.containers.map(image, ${call}).all(n, n > 0)` }],
    },
  });

  it.each([
    ['a key', rule(keys(a.pem)), { admits: ['signedByA', 'signedByBoth'] }],
    ['all keys', rule(keys(a.pem + b.pem)), { admits: ['signedByBoth'] }],
    ['one of the keys', rule(keys(b.pem + a.pem, 1)), { admits: ['signedByA', 'signedByBoth'] }],
    [
      'an identity',
      rule(entry({ keyless: { issuer: GITHUB, subject: 'https://git.test/shop/*' } })),
      { admits: ['keyless'] },
    ],
    ['an attestation', rule({ attestations: [{ type: PROVENANCE, ...keys(a.pem) }] }), { admits: ['attested'] }],
    ['tags that stay', rule({ ...keys(a.pem), mutateDigest: false }), { admits: [] }],
    [
      'tags that may stay',
      rule({ ...keys(a.pem), mutateDigest: false, verifyDigest: false }),
      { admits: ['signedByA', 'signedByBoth'] },
    ],
    ['a key in CEL', imagePolicy(byKey), { admits: ['signedByA', 'signedByBoth'] }],
    [
      'an identity in CEL',
      imagePolicy({ cosign: { keyless: { identities: [{ issuer: GITHUB, subjectRegExp: '^https://git' }] } } }),
      { admits: ['keyless'] },
    ],
    [
      'an attestation in CEL',
      imagePolicy(byKey, 'verifyAttestationSignatures(image, attestations.slsa, [attestors.ours])'),
      { admits: ['attested'] },
    ],
  ])('a rule with %s admits only its images', async (name, document, { admits }) => {
    const folder = join(home, name);
    const imported = await run(['import', '-', '--out', folder], document);
    expect(imported).toEqual(saying(0, '0 left'));
    expect(imported.text).not.toContain('warning[null');
    await run(['add', '--trusted-root', '-', '--to', folder], sigstore.root);
    for (const [which, image] of Object.entries(images)) {
      const { code, text } = await check(folder, image, '--verify-images');
      expect(code, `${which}: ${text}`).toBe(admits.includes(which) ? 0 : 1);
    }
  });

  it.each([
    ["ref.startsWith('ghcr.io/shop/')", ['ghcr.io/shop/*']],
    [
      "image(ref).registry() in ['ghcr.io', 'quay.io'] || ref.startsWith('a.io/b')",
      ['ghcr.io/*', 'quay.io/*', 'a.io/b*'],
    ],
    ["image(ref).registry() == 'ghcr.io' && image(ref).repository().startsWith('shop/')", ['ghcr.io/shop/*']],
    ["ref.contains('shop')", undefined],
    ["image(ref).registry() != 'ghcr.io'", undefined],
    ["image(ref).registry().startsWith('ghcr')", undefined],
  ])('the images of the expression %s', async (expression, globs) => {
    const source = imagePolicy(byKey);
    const spec = { ...source.spec, matchImageReferences: [{ expression }] };
    const { code, text } = await run(['import', '-'], { ...source, spec });
    expect(code).toBe(globs ? 0 : 1);
    expect(text).toContain(globs ? `images: [${globs.join(', ')}]` : 'image signatures');
  });

  it.each([
    [rule(keys(a.pem)), { failurePolicy: 'Ignore', webhookTimeoutSeconds: 30 }, true, 30],
    [rule(keys(a.pem)), { webhookConfiguration: { timeoutSeconds: 5 } }, false, undefined],
    [imagePolicy(byKey), { failurePolicy: 'Ignore' }, true, 10],
  ])('the failure policy and the timeout carry over %#', async (source, more, allows, seconds) => {
    const { text } = await run(['import', '-'], { ...source, spec: { ...source.spec, ...more } });
    expect(text.includes('onUnavailable: Allow')).toBe(allows);
    expect(/timeoutSeconds:\s+(\d+)/.exec(text)?.[1]).toBe(seconds?.toString());
  });

  it.each([
    [
      'has no timeout',
      '# Ours.\nstore: store\n',
      'policies',
      /^# Ours.\nstore: store\n\n#.*\ntimeoutSeconds: 20\n$/,
      'has',
    ],
    ['has a longer one', 'timeoutSeconds: 25\n', 'policies', /^timeoutSeconds: 25\n$/, 'has'],
    ['has a shorter one', 'timeoutSeconds: 3\n', 'policies', /^timeoutSeconds: 3\n$/, 'set'],
    ['is broken', 'store: [\n', 'policies', /^store: \[\n$/, 'set'],
    ['does not get the policies', 'store: store\n', '../elsewhere', /^store: store\n$/, 'set'],
  ])('the timeout in a project that %s', async (_, before, out, after, said) => {
    const project = await mkdtemp(join(home, 'project-'));
    await writeFile(join(project, 'postern.yaml'), before);
    const cwd = process.cwd();
    process.chdir(project);
    onTestFinished(() => process.chdir(cwd));
    const source = rule(keys(a.pem));
    const { text } = await run(['import', '-', '--out', out], {
      ...source,
      spec: { ...source.spec, webhookTimeoutSeconds: 20 },
    });
    expect(await readFile(join(project, 'postern.yaml'), 'utf8')).toMatch(after);
    expect(text).toMatch(new RegExp(`${said}\\s+\`timeoutSeconds`));
  });

  it('a Pod that is applied again keeps its digest', async () => {
    const folder = join(home, 'again');
    await run(['import', '-', '--out', folder], rule(keys(a.pem)));
    const { tagged, pinned } = images.signedByA;
    const test = {
      name: 'the registry is down',
      images: [{ image: tagged, unavailable: true }],
      oldObject: podOf([pinned]),
      object: podOf([tagged]),
      expect: { allowed: true, patched: { spec: podOf([pinned]).spec } },
    };
    await writeFile(join(folder, 'tests.yaml'), JSON.stringify({ tests: [test] }));
    expect(await run(['test', folder])).toEqual(saying(0, '1 passed'));
  });

  it.each([
    ['cosign public-key', rule(entry({ keys: { kms: 'awskms:///alias/release' } }))],
    ['cosign public-key', imagePolicy({ cosign: { key: { kms: 'awskms:///alias/release' } } })],
    ['Notation', rule({ type: 'Notary' })],
    ['Notation', imagePolicy({ notary: {} })],
    ['a host without wildcards', rule({ ...keys(a.pem), imageReferences: ['*'] })],
    ['skipImageReferences', rule({ ...keys(a.pem), skipImageReferences: ['a'] })],
    ['TrustedRoot', rule(entry({ keys: { publicKeys: a.pem, rekor: { url: 'https://rekor.test' } } }))],
    ['images.attestations', rule({ attestations: [{ type: PROVENANCE, ...keys(a.pem), conditions: [{ all: [] }] }] })],
  ])('leaves out, and says: %s', async (text, document) => {
    expect(await run(['import', '-'], document)).toEqual(saying(1, text));
  });
});
