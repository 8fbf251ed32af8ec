import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { beforeAll, describe, expect, it, vi } from 'vitest';
import { loadVerbs } from '#apps/cli/commands.ts';
import { postern } from '#apps/cli/postern.ts';
import { testIo } from '../../support/fake-io.ts';
import { review } from '../../support/fixtures/served.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const VERBS = await loadVerbs();

let folder = '';
const at = (name: string): string => join(folder, name);
const write = (name: string, text: string | Uint8Array): Promise<void> => writeFile(at(name), text);

const POLICY = `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: no-web
spec:
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["CREATE"]
      resources: ["pods"]
  validations:
  - expression: object.metadata.name != 'web'
    message: no web
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: no-web
spec:
  policyName: no-web
  validationActions: ["Deny"]
`;
const ON_NAMESPACE = POLICY.replace("object.metadata.name != 'web'", "namespaceObject.metadata.labels.env == 'prod'");
const BROKEN = POLICY.replace("!= 'web'", '!= web');
const FACTS = `facts: 1
namespaces:
- {apiVersion: v1, kind: Namespace, metadata: {name: default, labels: {env: prod}}}
`;

beforeAll(async () => {
  folder = temporaryFolder('cli');
  await write('policy.yaml', POLICY);
  await write('namespace.yaml', ON_NAMESPACE);
  await write('broken.yaml', BROKEN);
  await write('facts.yaml', FACTS);
  await write('web.json', review());
  await write(
    'other.json',
    review({ object: { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'other' } }, name: 'other' }),
  );
  await runPostern(['compile', at('policy.yaml'), '--out', at('bundle.json.gz'), '-q']);
  await runPostern(['compile', at('namespace.yaml'), '--out', at('namespace.json.gz'), '-q']);
});

const run = (args: readonly string[], stdin = '') => runPostern(args, { stdin });

describe('help', () => {
  it.each(VERBS.map(({ name }) => name))('%s --help shows flags and examples', async (verb) => {
    const { code, out } = await run([verb, '--help']);
    expect(code).toBe(0);
    expect(out).toMatch(new RegExp(`^postern ${verb}: `));
    expect(out).toMatch(/\nexamples:\n {2}# .+\n(?: {2}.*\n)* {2}\S*.*postern /);
    expect((await run(['help', verb])).out).toBe(out);
    expect(out.split('\n').filter((line) => line.length > 100)).toEqual([]);
  });

  it('without a verb the overview goes to standard error, with code 2', async () => {
    const { code, out, err } = await run([]);
    expect({ code, out }).toEqual({ code: 2, out: '' });
    expect(err).toContain('sync');
    expect((await run(['--help'])).code).toBe(0);
  });

  it('--version', async () => {
    expect(await run(['--version'])).toEqual({ code: 0, out: 'unbuilt\n', err: '' });
  });

  it.each<readonly [string, BufferEncoding]>([
    ['UTF-8 with a byte-order mark, as Notepad writes it', 'utf8'],
    ['UTF-16, as `>` writes it in PowerShell', 'utf16le'],
  ])('reads %s', async (_, encoding) => {
    await write('windows.yaml', Buffer.from(`\ufeff${POLICY}`, encoding));
    const { code, out } = await runPostern(['compile', at('windows.yaml')]);
    expect(code).toBe(0);
    expect(out).toContain('1 policy, 1 binding');
  });

  it('reports the policies and the size of the bundle', async () => {
    const { code, out } = await run(['compile', at('policy.yaml')]);
    expect(code).toBe(0);
    expect(out).toMatch(/^1 policy, 1 binding, 0 params; \d+ bytes\nsha256-[0-9a-f]{64}\n$/);
  });

  it('an error has its place in the YAML, a caret, and code 1', async () => {
    const { code, err } = await run(['compile', at('broken.yaml'), '--out', at('never.json.gz')]);
    expect(code).toBe(1);
    expect(err).toContain(`${at('broken.yaml')}:13:41: error: `);
    expect(err).toContain(
      '13 |   - expression: object.metadata.name != web\n    |                                         ^',
    );
    expect(err).toContain('1 error, 0 warnings');
    await expect(readFile(at('never.json.gz'))).rejects.toThrow(/ENOENT/);
  });

  it('-o json prints the report as JSON', async () => {
    const { code, out } = await run(['compile', at('broken.yaml'), '-o', 'json']);
    expect(code).toBe(1);
    expect(JSON.parse(out)).toMatchObject({
      ok: false,
      diagnostics: [{ severity: 'error', place: { line: 13, column: 41 } }],
    });
  });
});

describe('eval', () => {
  it('prints the response of a webhook; a denial has code 1', async () => {
    const { code, out } = await run(['eval', '--bundle', at('bundle.json.gz'), at('web.json')]);
    expect(code).toBe(1);
    expect(JSON.parse(out)).toMatchObject({
      kind: 'AdmissionReview',
      response: {
        uid: '705ab4f5-6393-11e8-b7cc-42010a800002',
        allowed: false,
        status: { code: 422, message: expect.stringContaining('no web') },
      },
    });
  });

  it('an admission has code 0; the review comes from standard input, the policies from source', async () => {
    const { code, out } = await run(
      ['eval', '-f', at('policy.yaml'), '-', '-o', 'text'],
      await readFile(at('other.json'), 'utf8'),
    );
    expect({ code, out }).toEqual({ code: 0, out: 'allowed\n' });
  });

  it('facts come from a file', async () => {
    expect((await run(['eval', '-b', at('namespace.json.gz'), '--facts', at('facts.yaml'), at('web.json')])).code).toBe(
      0,
    );
  });

  it('without a fact that a policy needs the code is 3', async () => {
    const { code, out, err } = await run(['eval', '-b', at('namespace.json.gz'), at('web.json')]);
    expect({ code, out }).toEqual({ code: 3, out: '' });
    expect(err).toBe(
      'postern: could not decide: the policies need namespace `default`, and no facts were given: use --facts\n',
    );
  });
});

describe('inspect', () => {
  it('prints the policies and the facts that they need', async () => {
    const { code, out } = await run(['inspect', at('namespace.json.gz')]);
    expect(code).toBe(0);
    expect(out).toContain(
      'no-web  ValidatingAdmissionPolicy, failurePolicy Fail, 1 expression, native since Kubernetes 1.30\n  no-web  Deny\n',
    );
    expect(out).toContain('facts that it may ask for:\n  the namespaces of requests\n');
    expect(JSON.parse((await run(['inspect', at('bundle.json.gz'), '-o', 'json'])).out)).toMatchObject({
      format: 1,
      kubernetes: '1.36',
      facts: { namespaces: false, paramKinds: [], access: [] },
    });
  });
});

describe('test', () => {
  const tests = (expect_: string): string => `policies: [policy.yaml]
tests:
- name: web
  object: {apiVersion: v1, kind: Pod, metadata: {name: web}}
  expect: ${expect_}
`;

  it.each<readonly [string, number, RegExp]>([
    ['{allowed: false, code: 422, reason: Invalid, message: no web, warnings: []}', 0, /^1 passed, 0 failed\n$/],
    ['{allowed: false, message: "/^pods .* is forbidden: .* no web$/"}', 0, /1 passed/],
    ['{allowed: true}', 1, /expected the request to be allowed, but it was denied: pods "web" is forbidden/],
    ['{message: other}', 1, /message: expected other, got pods "web"/],
    ['{code: 403}', 1, /code: expected 403, got 422/],
    ['{warnings: [careful]}', 1, /warnings: expected \["careful"\], got \[\]/],
    ['{auditAnnotations: {a/b: c}}', 1, /audit annotation a\/b: expected "c", got none/],
    ['{patched: {metadata: {name: x}}}', 1, /expected an object, but the request was denied: pods "web"/],
    ['{error: no facts}', 1, /expected an error, but the request was denied/],
  ])('expecting %s ends with %i', async (expectation, code, report) => {
    await write('tests.yaml', tests(expectation));
    const result = await run(['test', at('tests.yaml')]);
    expect(result.out).toMatch(report);
    expect(result.code).toBe(code);
  });

  it('a mutating policy that changes its own result again must say so', async () => {
    const growing = `apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: grow}
spec:
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  mutations:
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >-
        Object{metadata: Object.metadata{labels: {"n": object.metadata.?labels["n"].orValue("") + "x"}}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: {name: grow}
spec: {policyName: grow}
`;
    await write('grow.yaml', growing);
    const expecting = async (expectation: string) => {
      await write('tests.yaml', tests(expectation).replace('policy.yaml', 'grow.yaml'));
      return run(['test', at('tests.yaml')]);
    };
    expect(await expecting('{allowed: true}')).toMatchObject({
      code: 1,
      out: expect.stringMatching(/not idempotent: .*metadata\/labels\/n/),
    });
    expect(await expecting('{allowed: true, idempotent: false}')).toMatchObject({ code: 0 });
    expect(await run(['test', at('tests.yaml'), '--run', 'nothing'])).toMatchObject({ code: 2 });
  });
});

describe('serve', () => {
  it('serves a bundle over TLS until it is interrupted, and prints the new token', async () => {
    const io = testIo();
    const running = postern(
      ['serve', '--bundle', at('bundle.json.gz'), '--port', '0', '--self-signed', '127.0.0.1'],
      io,
    );
    await vi.waitFor(() => expect(io.errors()).toContain('listening'), 60_000);
    const [, base = '', path = ''] =
      /listening on (https:\/\/127\.0\.0\.1:\d+)(\/v1\/clusters\/default\/[0-9a-f]{48}\/)\{/.exec(io.errors()) ?? [];
    const ca = Buffer.from(/caBundle: (\S+)/.exec(io.errors())?.[1] ?? '', 'base64').toString('utf8');
    const body = review();
    const answer = await new Promise<string>((resolve, reject) => {
      const headers = { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) };
      const sending = request(`${base}${path}validate`, { method: 'POST', ca, headers, agent: false }, (response) => {
        let text = '';
        response.on('data', (chunk: Buffer) => {
          text += chunk.toString('utf8');
        });
        response.on('end', () => resolve(text));
      });
      sending.on('error', reject);
      sending.end(body);
    });
    expect(JSON.parse(answer)).toMatchObject({ response: { allowed: false } });
    io.interrupt();
    expect(await running).toBe(0);
    expect(io.output()).toMatch(/"event":"review","cluster":"default","phase":"validate","result":"denied"/);
  });
});

/** Each mistake of a user gets a clear message and code 2, and leaves nothing half done. */
describe('bad input', () => {
  type Row = readonly [string, () => readonly string[] | Promise<readonly string[]>, RegExp, string?];
  const rows: readonly Row[] = [
    ['a verb that would begin a policy', () => ['new'], /unknown command `new`; to begin a policy of your own/],
    ['an unknown verb', () => ['deploy'], /unknown command `deploy`/],
    ['an unknown flag', () => ['compile', '--fast', 'x'], /unknown flag `--fast`/],
    ['a flag without its value', () => ['compile', 'x', '--out'], /--out <value>' argument missing/],
    ['an unknown format', () => ['compile', 'x', '-o', 'xml'], /--output must be one of text, json, not `xml`/],
    ['nothing to compile', () => ['compile'], /no file or folder is given/],
    [
      'a file in another encoding',
      async () => {
        await write('latin1.yaml', Buffer.from(POLICY.replace('no web', 'déjà vu'), 'latin1'));
        return ['compile', at('latin1.yaml')];
      },
      /latin1\.yaml`, line 14: this is not UTF-8/,
    ],
    [
      'a missing file',
      () => ['compile', at('nowhere.yaml')],
      /cannot read `.*nowhere\.yaml`: the file or folder does not exist/,
    ],
    ['a test that does not exist', () => ['test', 'policies/latest-tag', '--run', 'nope'], /no test matches `nope`/],
    ['a folder without manifests', async () => ['compile', await mkdtemp(at('empty-'))], /found no YAML or JSON file/],
    ['a place that cannot be written', () => ['compile', at('policy.yaml'), '--out', at('nowhere/x')], /cannot write/],
    ['neither bundle nor policies', () => ['eval', at('web.json')], /give either --bundle or --policies/],
    ['both', () => ['eval', '-b', at('bundle.json.gz'), '-f', at('policy.yaml')], /either --bundle or --policies/],
    ['two reviews', () => ['eval', '-b', at('bundle.json.gz'), 'a', 'b'], /more than one review/],
    [
      'a bundle that is not gzip',
      () => ['eval', '-b', at('policy.yaml'), at('web.json')],
      /policy\.yaml` is YAML or JSON, not a bundle/,
    ],
    [
      'a bundle cut short',
      async () => {
        await write('short.json.gz', (await readFile(at('bundle.json.gz'))).subarray(0, -20));
        return ['eval', '-b', at('short.json.gz'), at('web.json')];
      },
      /not whole gzip data/,
    ],
    [
      'a bundle of another kind',
      async () => {
        await write('other.json.gz', gzipSync('{"apiVersion":"v1"}'));
        return ['inspect', at('other.json.gz')];
      },
      /this is not a postern bundle/,
    ],
    [
      'a bundle of a newer format',
      async () => {
        await write('newer.json.gz', gzipSync('{"bundle":11,"compiled":{}}'));
        return ['inspect', at('newer.json.gz')];
      },
      /bundle format 11 is newer than 10/,
    ],
    [
      'a bundle with policies that the engine refuses',
      async () => {
        await write('odd.json.gz', gzipSync('{"bundle":1,"compiled":{"version":1}}'));
        return ['eval', '-b', at('odd.json.gz'), at('web.json')];
      },
      /the engine refuses the bundle/,
    ],
    [
      'a review that is not JSON',
      () => ['eval', '-b', at('bundle.json.gz'), '-'],
      /`-` is not an AdmissionReview: the body is not JSON/,
      '{',
    ],
    [
      'a review of another kind',
      () => ['eval', '-b', at('bundle.json.gz'), '-'],
      /not of kind AdmissionReview/,
      '{"kind":"Pod"}',
    ],
    [
      'facts that are not YAML',
      () => ['eval', '-b', at('bundle.json.gz'), '--facts', '-', at('web.json')],
      /^postern: -:1:\d+: error: /,
      'a: [b',
    ],
    [
      'facts of another shape',
      () => ['eval', '-b', at('bundle.json.gz'), '--facts', '-', at('web.json')],
      /`facts` must be 1/,
      'namespaces: []',
    ],
    [
      'facts with an unknown member',
      () => ['eval', '-b', at('bundle.json.gz'), '--facts', '-', at('web.json')],
      /unknown member `namespace`/,
      'facts: 1\nnamespace: []',
    ],
    [
      'an unknown phase',
      () => ['eval', '-b', at('bundle.json.gz'), '--phase', 'convert', at('web.json')],
      /--phase must be one of/,
    ],
    ['nothing to inspect', () => ['inspect'], /found no postern.yaml/],
    ['two things to inspect', () => ['inspect', 'a.gz', '--channel', 'stable'], /give one bundle, or --channel/],
    [
      'two things to serve',
      () => ['serve', '--http', '--bundle', 'a', '--store', 'b'],
      /give either --bundle or --store/,
    ],
    [
      'a server without certificate',
      () => ['serve', '--bundle', at('bundle.json.gz')],
      /give --tls-cert with --tls-key, or --self-signed, or --http/,
    ],
    [
      'a certificate without key',
      () => ['serve', '--bundle', at('bundle.json.gz'), '--tls-cert', at('x')],
      /--tls-cert and --tls-key must be given together/,
    ],
    [
      'a port out of range',
      () => ['serve', '--bundle', at('bundle.json.gz'), '--http', '--port', '99999'],
      /--port must be a number from 0 to 65535/,
    ],
    [
      'an invalid cluster name',
      () => ['serve', '--bundle', at('bundle.json.gz'), '--http', '--cluster', 'A'],
      /invalid cluster name `A`/,
    ],
    ['a broken bundle to serve', () => ['serve', '--bundle', at('policy.yaml'), '--http'], /not a bundle/],
    ['nothing to test', () => ['test'], /no file or folder is given/],
    ['an empty folder to test', async () => ['test', await mkdtemp(at('empty-'))], /found no YAML or JSON file/],
    ['tests that are not YAML', async () => ['test', await testsFile('tests: [')], /tests\.yaml:1:9: error: /],
    [
      'a test without name',
      async () => ['test', await testsFile('- expect: {allowed: true}')],
      /tests\[0\]: `name` is missing/,
    ],
    ['a test without expectation', async () => ['test', await testsFile('- name: a')], /test `a`: `expect` is missing/],
    [
      'a misspelt expectation',
      async () => ['test', await testsFile('- {name: a, expect: {alowed: true}}')],
      /unknown field `expect.alowed`/,
    ],
    [
      'an expectation of the wrong type',
      async () => [
        'test',
        await testsFile('- {name: a, object: {apiVersion: v1, kind: Pod}, expect: {allowed: "yes"}}'),
      ],
      /`expect\.allowed` must be true or false/,
    ],
    [
      'a test without object',
      async () => ['test', await testsFile('- {name: a, expect: {allowed: true}}')],
      /tests\.yaml`, test `a`: it has no `request`, no `object` and no `oldObject`/,
    ],
    [
      'an invalid regular expression',
      async () => ['test', 'policies/latest-tag', '--run', '('],
      /[Ii]nvalid regular expression/,
    ],
  ];

  it.each(rows.map(([name, args, message, stdin = '']) => [name, args, message, stdin] as const))(
    '%s',
    async (_, args, message, stdin) => {
      const { code, out, err } = await run(await args(), stdin);
      expect(err).toMatch(message);
      expect(err).toMatch(/^postern: /);
      expect({ code, out }).toEqual({ code: 2, out: '' });
    },
  );

  let count = 0;
  async function testsFile(text: string): Promise<string> {
    const path = await mkdtemp(at(`t${++count}-`));
    await writeFile(join(path, 'policy.yaml'), POLICY);
    await writeFile(join(path, 'tests.yaml'), text);
    return path;
  }
});
