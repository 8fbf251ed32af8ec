/** The language server: what it knows of a folder of policies, and its answers to an editor. */
import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  CompletionItemKind,
  createConnection,
  DiagnosticSeverity,
  type Diagnostic as EditorDiagnostic,
  ProposedFeatures,
  StreamMessageReader,
  StreamMessageWriter,
  TextDocumentSyncKind,
  TextDocuments,
} from 'vscode-languageserver/node';
import { TextDocument } from 'vscode-languageserver-textdocument';
import { pickDefinitions, readOptionalText, TESTS_FILE } from '#authoring/files';
import { findTraps } from '#authoring/lint';
import type { Io } from '#authoring/output';
import { type Assist, assistFor, compilePolicies, type Hover } from '#compiler/compile';
import { loadManifests, type Manifest } from '#compiler/manifest';
import type { Diagnostic, Source } from '#engine/diagnostics';
import { PROJECT_FILE } from '#fleet/project';
import { costKey, costsIn } from './costs.ts';

const KINDS = {
  field: CompletionItemKind.Field,
  function: CompletionItemKind.Function,
  variable: CompletionItemKind.Variable,
} as const;

/**
 * Talks to an editor over standard input and output. Resolves when the editor ends it. `readDefinitions` gives the
 * CustomResourceDefinitions of the project around a folder.
 */
export function serveEditor(io: Io, readDefinitions: (folder: string) => Promise<readonly Manifest[]>): Promise<void> {
  const connection = createConnection(
    ProposedFeatures.all,
    new StreamMessageReader(process.stdin),
    new StreamMessageWriter(process.stdout),
  );
  const open = new TextDocuments(TextDocument);
  /** What is known of a folder, until one of its files changes. */
  const folders = new Map<string, Folder>();
  /** Definitions can be large, so they are only read again after a file was opened or saved. */
  const definitions = new Map<string, Promise<readonly Manifest[]>>();
  const forgetDefinitions = (): void => {
    definitions.clear();
    folders.clear();
  };
  const folderOf = async (path: string): Promise<Folder> => {
    const reading = definitions.get(path) ?? readDefinitions(path);
    definitions.set(path, reading);
    const ofProject = await reading;

    const known = folders.get(path) ?? readFolder(path, openIn(path), ofProject, io);
    folders.set(path, known);
    return known;
  };
  /** The documents of a folder that are open, by their paths. Editors write the same path as different addresses. */
  const openIn = (folder: string): ReadonlyMap<string, TextDocument> =>
    new Map(
      open.all().flatMap((document) => {
        const path = policyPath(document.uri);
        return path !== undefined && dirname(path) === folder ? [[path, document] as const] : [];
      }),
    );
  const timers = new Map<string, NodeJS.Timeout>();
  const check = async (path: string): Promise<void> => {
    const { diagnostics } = await folderOf(path);
    for (const [file, document] of openIn(path)) {
      const own = diagnostics.filter(
        ({ code, span }) =>
          span && rootOf(span.source).name === file && (!OTHER_FILES.has(code) || MANIFEST.test(document.getText())),
      );
      connection.sendDiagnostics({ uri: document.uri, diagnostics: own.map((one) => editorDiagnostic(one, document)) });
    }
  };

  connection.onInitialize(() => ({
    capabilities: {
      textDocumentSync: TextDocumentSyncKind.Incremental,
      hoverProvider: true,
      completionProvider: { triggerCharacters: ['.', '?'] },
    },
  }));
  open.onDidOpen(forgetDefinitions);
  open.onDidSave(forgetDefinitions);
  open.onDidChangeContent(({ document }) => {
    const path = policyPath(document.uri);
    if (path === undefined) return;
    const folder = dirname(path);
    folders.delete(folder);
    clearTimeout(timers.get(folder));
    timers.set(
      folder,
      setTimeout(() => check(folder), PAUSE_MS),
    );
  });
  connection.onHover(async ({ textDocument, position }) => {
    const [document, path] = [open.get(textDocument.uri), policyPath(textDocument.uri)];
    if (!document || path === undefined) return null;
    const { assist, costs } = await folderOf(dirname(path));
    const found = assist.hover(path, document.offsetAt(position));
    if (!found) return null;
    const range = { start: document.positionAt(found.start), end: document.positionAt(found.end) };
    return { contents: { kind: 'markdown', value: hoverText(found, await costs()) }, range };
  });
  connection.onCompletion(async ({ textDocument, position }) => {
    const [document, path] = [open.get(textDocument.uri), policyPath(textDocument.uri)];
    if (!document || path === undefined) return [];
    const found = (await folderOf(dirname(path))).assist.complete(path, document.offsetAt(position));
    return found.map(({ name, kind, detail }) => ({
      label: name,
      kind: KINDS[kind],
      detail,
      // fields first
      sortText: `${kind === 'function' ? 1 : 0}${name}`,
    }));
  });
  open.listen(connection);
  return new Promise((resolve) => {
    connection.onExit(() => resolve());
    connection.listen();
  });
}

/** Nobody reads the mistakes of a half-written word. */
const PAUSE_MS = 200;
/** A field that every manifest has. */
const MANIFEST = /^\s*["']?(?:apiVersion|kind)["']?\s*:/m;
/** Editors ask about all YAML files. These codes can say that a file is not a manifest. */
const OTHER_FILES: ReadonlySet<string> = new Set(['not-an-object', 'no-api-version', 'no-kind']);

/** The path of a document that can hold policies; `undefined` for tests, the project, and what is not saved yet. */
function policyPath(uri: string): string | undefined {
  if (!uri.startsWith('file:')) return undefined;
  const path = fileURLToPath(uri);
  return holdsPolicies(path) ? path : undefined;
}

function holdsPolicies(path: string): boolean {
  return ![TESTS_FILE, PROJECT_FILE].includes(basename(path));
}

interface Folder {
  readonly diagnostics: readonly Diagnostic[];
  readonly assist: Assist;
  /** See `costsIn`. The tests run when they are first asked for. */
  costs(): ReturnType<typeof costsIn>;
}

function hoverText({ type, policy, field }: Hover, costs: ReadonlyMap<string, number>): string {
  const cost = costs.get(costKey(policy, field));
  const sum = cost === undefined ? 'no test evaluates it' : `costs at most ${cost.toLocaleString('en')} in the tests`;
  return `\`${type}\`\n\n${field}: ${sum}`;
}

/** Policies, bindings and params are in files of one folder. Open files count as they are in the editor. */
function readFolder(
  path: string,
  open: ReadonlyMap<string, TextDocument>,
  definitions: readonly Manifest[],
  io: Io,
): Folder {
  const entries = existsSync(path) ? readdirSync(path, { withFileTypes: true }) : [];
  const saved = entries
    .filter((entry) => !entry.isDirectory() && /\.ya?ml$/.test(entry.name) && holdsPolicies(entry.name))
    .map(({ name }) => join(path, name));
  const sources = [...new Set([...saved, ...open.keys()])]
    .sort()
    .map((file): Source => ({ name: file, text: open.get(file)?.getText() ?? savedText(file) }));
  const { documents: own, diagnostics } = loadManifests(sources);
  const documents = [
    ...own,
    ...pickDefinitions(
      definitions,
      own,
      sources.map(({ text }) => text),
    ),
  ];
  const compiled = compilePolicies(documents);
  let costs: ReturnType<typeof costsIn> | undefined;
  return {
    diagnostics: [...diagnostics, ...compiled.diagnostics, ...findTraps(documents)],
    assist: assistFor(documents),
    costs: () => {
      costs ??= costsIn(path, definitions, io);
      return costs;
    },
  };
}

/** Empty for a link that leads to a folder or nowhere. */
function savedText(file: string): string {
  return readOptionalText(file) ?? '';
}

function rootOf(source: Source): Source {
  return source.parent ? rootOf(source.parent.source) : source;
}

function offsetInFile({ parent }: Source, offset: number): number {
  return parent ? offsetInFile(parent.source, parent.offset(offset)) : offset;
}

function editorDiagnostic(
  { severity, code, message, help, span }: Diagnostic,
  document: TextDocument,
): EditorDiagnostic {
  const offsets = span ? [span.start, span.end].map((offset) => offsetInFile(span.source, offset)) : [];
  const [start, end] = offsets.map((offset) => document.positionAt(offset));
  const zero = { line: 0, character: 0 };
  return {
    severity: severity === 'error' ? DiagnosticSeverity.Error : DiagnosticSeverity.Warning,
    code,
    source: 'postern',
    message: help === undefined ? message : `${message}\n${help}`,
    range: { start: start ?? zero, end: end ?? zero },
  };
}
