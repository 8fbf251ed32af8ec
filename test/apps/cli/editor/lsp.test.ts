import { spawn } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import {
  CompletionRequest,
  createProtocolConnection,
  DidOpenTextDocumentNotification,
  ExitNotification,
  HoverRequest,
  InitializeRequest,
  type ProtocolConnection,
  PublishDiagnosticsNotification,
  type PublishDiagnosticsParams,
  StreamMessageReader,
  StreamMessageWriter,
} from 'vscode-languageserver/node';
import { NODE } from '../../../support/short-lived-node.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const TEXT = `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: replicas}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]
  variables:
  - {name: replicas, expression: object.spec.replicas}
  validations:
  - expression: variables.replicas > 1 && object.spec.replica > 1
  - expression: object.spec.template.spec.containers.all(c, c.image.
  - expression: request.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: replicas}
spec: {policyName: replicas, validationActions: [Deny]}
`;

const DEPLOYMENT =
  '{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 1, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: app, image: "app:1"}]}}}}';

let folder = '';
let connection: ProtocolConnection;
let uri = '';
let ended: Promise<unknown>;
const published: Promise<PublishDiagnosticsParams>[] = [];

beforeAll(async () => {
  folder = temporaryFolder('lsp');
  const file = join(folder, 'policy.yaml');
  await writeFile(file, '');
  uri = pathToFileURL(file).href;
  const server = spawn(NODE, ['dist/postern.mjs', 'lsp', '--stdio'], { stdio: ['pipe', 'pipe', 'inherit'] });
  ended = new Promise((resolve) => server.once('exit', resolve));
  connection = createProtocolConnection(new StreamMessageReader(server.stdout), new StreamMessageWriter(server.stdin));
  published.push(new Promise((resolve) => connection.onNotification(PublishDiagnosticsNotification.type, resolve)));
  connection.listen();
  await connection.sendRequest(InitializeRequest.type, { processId: null, rootUri: null, capabilities: {} });
  const textDocument = { uri, languageId: 'yaml', version: 1, text: TEXT };
  await connection.sendNotification(DidOpenTextDocumentNotification.type, { textDocument });
}, 60_000);

afterAll(async () => {
  await connection.sendNotification(ExitNotification.type);
  await ended;
});

/** The place after a text. */
function after(text: string): { readonly line: number; readonly character: number } {
  const lines = TEXT.slice(0, TEXT.indexOf(text) + text.length).split('\n');
  return { line: lines.length - 1, character: lines.at(-1)?.length ?? 0 };
}

async function complete(text: string): Promise<readonly string[]> {
  const found = await connection.sendRequest(CompletionRequest.type, { textDocument: { uri }, position: after(text) });
  return (Array.isArray(found) ? found : (found?.items ?? [])).map(({ label, detail }) => `${label} ${detail}`);
}

// One editor stays open, and its folder gets more files from test to test.
describe('an editor', { shuffle: false }, () => {
  it('shows errors and warnings at their place', async () => {
    const { diagnostics } = (await published[0]) ?? { diagnostics: [] };
    expect(diagnostics.map(({ range, severity }) => [range.start.line, severity])).toContainEqual([10, 1]);
  });

  it('shows the type of what the pointer is on', async () => {
    const hover = await connection.sendRequest(HoverRequest.type, {
      textDocument: { uri },
      position: after('variables.repl'),
    });
    expect(hover).toMatchObject({
      contents: { value: '`int`\n\nspec.validations[0].expression: no test evaluates it' },
    });
  });

  it('shows what an expression costs in the tests of the folder', async () => {
    const text = TEXT.replace(/^ {2}- expression: object.spec.template.*\n.*\n/m, '').replace(
      'replica >',
      'replicas >',
    );
    const tests = `[{name: one, object: ${DEPLOYMENT}, expect: {allowed: false}}]`;
    const file = join(folder, 'tested/policy.yaml');
    await mkdir(join(folder, 'tested'));
    await writeFile(join(folder, 'tested/tests.yaml'), tests);
    await writeFile(file, text);
    const textDocument = { uri: pathToFileURL(file).href, languageId: 'yaml', version: 1, text };
    await connection.sendNotification(DidOpenTextDocumentNotification.type, { textDocument });
    const hover = await connection.sendRequest(HoverRequest.type, { textDocument, position: after('variables.repl') });
    expect(hover).toMatchObject({
      contents: { value: '`int`\n\nspec.validations[0].expression: costs at most 3 in the tests' },
    });
  });

  it('checks the text of the editor in every folder, and leaves other YAML alone', async () => {
    const inner = join(folder, 'a+b');
    await mkdir(inner);
    const found = new Map<string, PublishDiagnosticsParams>();
    connection.onNotification(PublishDiagnosticsNotification.type, (params) => void found.set(params.uri, params));
    // as VS Code writes it
    const address = (name: string): string => `${pathToFileURL(inner).href.replace('a+b', 'a%2Bb')}/${name}`;
    const texts = { 'new.yaml': TEXT, 'compose.yaml': 'services: {}\n', 'tests.yaml': '[]\n' };
    for (const [name, text] of Object.entries(texts)) {
      const textDocument = { uri: address(name), languageId: 'yaml', version: 1, text };
      await connection.sendNotification(DidOpenTextDocumentNotification.type, { textDocument });
    }
    await vi.waitFor(() => {
      expect([...found.keys()].filter((key) => key.includes('a%2Bb'))).toHaveLength(2);
    }, 60_000);
    expect(found.get(address('new.yaml'))?.diagnostics).not.toEqual([]);
    expect(found.get(address('compose.yaml'))?.diagnostics).toEqual([]);
  });

  it.each<[string, string]>([
    ['- expression: variables.', 'replicas int'],
    ['&& object.spec.', 'progressDeadlineSeconds int'],
    ['containers.all(c, c.', 'imagePullPolicy string'],
    ['containers.all(c, c.image.', 'startsWith (string) -> bool'],
    ['request.', 'userInfo kubernetes.UserInfo'],
    ['- expression: ', 'namespaceObject kubernetes.Namespace'],
  ])('completes `%s` with %s', async (text, expected) => {
    expect(await complete(text)).toContain(expected);
  });
});
