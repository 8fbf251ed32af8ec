/**
 * Applies JSON Patch operations by the API server's rules. They differ from RFC 6902: `replace` adds missing keys, negative
 * indexes count from the end, text before the first slash is ignored, a copied missing key is null, and a failing `test`
 * skips the whole patch.
 *
 * API server: json-patch v4.13 patch.go as policy/mutating/patch/json_patch.go calls it.
 */
import {
  checkNesting,
  countJson,
  goJson,
  isList,
  isObject,
  type Json,
  MAX_NESTING,
  setOwn,
  unbounded,
  utf8Length,
  type Work,
} from '#engine/values';
import { existingIndex, insertionIndex } from './array-index.ts';
import type { JsonPatchOperation } from './operation.ts';
import {
  type Container,
  child,
  type Document,
  openDocument,
  STORED_NULL,
  withoutStoredNulls,
} from './patched-document.ts';
import { pointerTokens } from './pointer.ts';
import { isDecodable, undecodable } from './quoted-text.ts';
import { nodeEquals, UpstreamPanic } from './test-equality.ts';

/** The result of a patch. The error is the API server's text that follows `JSON Patch: `. */
export type PatchResult =
  | { readonly kind: 'patched'; readonly document: Json }
  /** A `test` failed: nothing is changed, and there is no error. */
  | { readonly kind: 'test-failed' }
  | { readonly kind: 'error'; readonly error: string }
  /** The API server's code would panic. Its client gets a 500. */
  | { readonly kind: 'panic' };

/** How many bytes of JSON all `copy` operations of a patch may add. */
const COPY_LIMIT = 3 * 1024 * 1024;

const MISSING = 'missing value';

/** Why an operation failed; `undefined` when it did not. */
type Failure = { readonly error: string } | 'test-failed' | undefined;

/** The steps of an operation, without those of its paths and values. */
const STEPS = 50;

interface Patching {
  readonly document: Document;
  readonly work: Work;
  copiedBytes: number;
}

/**
 * Applies all operations or none. The document itself is not changed; the result shares what the patch does not change.
 * Throws `OutOfWork`.
 */
export function applyPatch(
  document: unknown,
  operations: readonly JsonPatchOperation[],
  work: Work = unbounded(),
): PatchResult {
  const patching: Patching = { document: openDocument(document, work), work, copiedBytes: 0 };
  try {
    for (const operation of operations) {
      const failure = applyOperation(patching, operation);
      if (failure === 'test-failed') return { kind: 'test-failed' };
      if (failure !== undefined) return { kind: 'error', error: failure.error };
    }
  } catch (panic) {
    if (panic instanceof UpstreamPanic) return { kind: 'panic' };
    throw panic;
  }
  const root = patching.document.root();
  // INVARIANT: JSON patched with JSON is JSON again, once its stored nulls are plain nulls.
  return { kind: 'patched', document: (operations.some(storesNull) ? withoutStoredNulls(root, work) : root) as Json };
}

function applyOperation(patching: Patching, operation: JsonPatchOperation): Failure {
  patching.work.spend(STEPS + operation.path.length + (operation.from?.length ?? 0));
  const op = isDecodable(operation.op) ? operation.op : 'unknown';
  switch (op) {
    case 'add':
    case 'remove':
    case 'replace':
    case 'test':
      if (!isDecodable(operation.path)) return { error: `${op} operation failed to decode path: ${MISSING}` };
      return DIRECT[op](patching, operation);
    case 'move':
    case 'copy':
      return transfer(patching, operation, op);
    default:
      return { error: `Unexpected kind: ${op}` };
  }
}

const DIRECT = { add, remove, replace, test: testValue };

function add(patching: Patching, operation: JsonPatchOperation): Failure {
  const { path } = operation;
  const tokens = pointerTokens(path);
  const container = tokens === undefined ? undefined : patching.document.container(tokens);
  if (tokens === undefined || container === undefined) {
    return { error: `add operation does not apply: doc is missing path: "${path}": ${MISSING}` };
  }
  const error = insert(patching, tokens, container, givenNode(operation));
  return error === undefined ? undefined : { error: `error in add for path: '${path}': ${error}` };
}

function remove(patching: Patching, { path }: JsonPatchOperation): Failure {
  const tokens = pointerTokens(path);
  const container = tokens === undefined ? undefined : patching.document.container(tokens);
  if (tokens === undefined || container === undefined) {
    return { error: `remove operation does not apply: doc is missing path: "${path}": ${MISSING}` };
  }
  const error = drop(patching, tokens, container);
  return error === undefined ? undefined : { error: `error in remove for path: '${path}': ${error}` };
}

function replace(patching: Patching, operation: JsonPatchOperation): Failure {
  const { document, work } = patching;
  const { path } = operation;
  if (path === '') return replaceAll(patching, operation);
  const tokens = pointerTokens(path);
  const container = tokens === undefined ? undefined : document.container(tokens);
  if (tokens === undefined || container === undefined) {
    return { error: `replace operation does not apply: doc is missing path: ${path}: ${MISSING}` };
  }
  if (!isList(container)) {
    insert(patching, tokens, container, givenNode(operation));
    return undefined;
  }
  const found = existingIndex(lastOf(tokens), container.length);
  if ('error' in found) return { error: `replace operation does not apply: doc is missing key: ${path}: ${MISSING}` };
  const node = givenNode(operation);
  checkNesting(node, work, MAX_NESTING - tokens.length);
  const list = document.writable(tokens);
  if (Array.isArray(list)) list[found.index] = node;
  return undefined;
}

function replaceAll({ document, work }: Patching, operation: JsonPatchOperation): Failure {
  const node = givenNode(operation);
  if (!Object.hasOwn(operation, 'value')) throw new UpstreamPanic('replace of all without a value');
  if (!isList(node) && !isObject(node) && node !== STORED_NULL) {
    return { error: 'replace operation value must be object or array: %!w(<nil>)' }; // k8s: a formatted nil error
  }
  checkNesting(node, work);
  document.reset(node);
  return undefined;
}

function testValue({ document, work }: Patching, operation: JsonPatchOperation): Failure {
  const { path } = operation;
  const given = Object.hasOwn(operation, 'value');
  if (path === '') {
    if (!given) throw new UpstreamPanic('test of all without a value');
    return nodeEquals(document.root(), operation.value, work) ? undefined : 'test-failed';
  }
  const tokens = pointerTokens(path);
  const container = tokens === undefined ? undefined : document.container(tokens);
  if (tokens === undefined || container === undefined) {
    return { error: `test operation does not apply: is missing path: ${path}: ${MISSING}` };
  }
  const bad = badIndex(container, lastOf(tokens));
  if (bad !== undefined) return { error: `error in test for path: '${path}': ${bad}` };
  const node = child(container, lastOf(tokens));
  if (node === undefined || !given) return node === undefined && !given ? undefined : 'test-failed';
  return nodeEquals(node, operation.value, work) ? undefined : 'test-failed';
}

function transfer(patching: Patching, operation: JsonPatchOperation, op: 'move' | 'copy'): Failure {
  const { document } = patching;
  const { path } = operation;
  const from = operation.from ?? '';
  if (from === '') {
    return { error: `${op} operation failed to decode from: operation, missing from field: ${MISSING}` };
  }
  if (!isDecodable(from)) return { error: `${op} operation failed to decode from: ${undecodable(from)}` };
  const source = pointerTokens(from);
  const container = source === undefined ? undefined : document.container(source);
  if (source === undefined || container === undefined) {
    return { error: `${op} operation does not apply: doc is missing from path: ${from}: ${MISSING}` };
  }
  const key = lastOf(source);
  const bad = badIndex(container, key);
  const node = child(container, key) ?? null;
  if (op === 'move') {
    const error = bad ?? drop(patching, source, container);
    if (error !== undefined) return { error: `error in move for path: '${key}': ${error}` };
  } else if (bad !== undefined) {
    return { error: `error in copy for from: '${from}': ${bad}` };
  }
  if (!isDecodable(path)) return { error: `${op} operation failed to decode path: ${MISSING}` };
  const tokens = pointerTokens(path);
  const target = tokens === undefined ? undefined : document.container(tokens);
  if (tokens === undefined || target === undefined) {
    return { error: `${op} operation does not apply: doc is missing destination path: ${path}: ${MISSING}` };
  }
  if (op === 'copy') {
    const excess = countCopy(patching, node);
    if (excess !== undefined) return excess;
    document.shared();
  }
  const error = insert(patching, tokens, target, node);
  if (error === undefined) return undefined;
  return { error: op === 'move' ? `error in move for path: '${path}': ${error}` : `${COPY_ADD}: ${error}` };
}

const COPY_ADD = 'error while adding value during copy';

function countCopy(patching: Patching, node: unknown): Failure {
  if (node === null) return undefined;
  countJson(node, patching.work);
  patching.copiedBytes += utf8Length(goJson(withoutStoredNulls(node, patching.work) as Json));
  if (patching.copiedBytes <= COPY_LIMIT) return undefined;
  const size = `${patching.copiedBytes}, exceeding the limit ${COPY_LIMIT}`;
  return { error: `Unable to complete the copy, the accumulated size increase of copy is ${size}` };
}

function storesNull(operation: JsonPatchOperation): boolean {
  return Object.hasOwn(operation, 'value') && operation.value === null;
}

/** The node of an operation's value: null when there is no value, a stored null when the value is null. */
function givenNode(operation: JsonPatchOperation): unknown {
  if (!Object.hasOwn(operation, 'value')) return null;
  return operation.value === null ? STORED_NULL : operation.value;
}

function lastOf(tokens: readonly string[]): string {
  return tokens[tokens.length - 1] ?? '';
}

/** The error of a token that is not an index of the container. In a map every token is valid: a missing key reads as absent. */
function badIndex(container: Container, token: string): string | undefined {
  if (!isList(container)) return undefined;
  const found = existingIndex(token, container.length);
  return 'error' in found ? found.error : undefined;
}

function insert(
  { document, work }: Patching,
  tokens: readonly string[],
  container: Container,
  node: unknown,
): string | undefined {
  checkNesting(node, work, MAX_NESTING - tokens.length);
  if (container === STORED_NULL) throw new UpstreamPanic('key set in a stored null');
  const token = lastOf(tokens);
  if (isList(container)) {
    const found = insertionIndex(token, container.length);
    if ('error' in found) return found.error;
    const list = document.writable(tokens);
    work.scan(container.length - found.index); // the items that move
    if (Array.isArray(list)) list.splice(found.index, 0, node);
    return undefined;
  }
  const map = document.writable(tokens);
  if (!Array.isArray(map)) setOwn(map, token, node);
  return undefined;
}

function drop({ document, work }: Patching, tokens: readonly string[], container: Container): string | undefined {
  const token = lastOf(tokens);
  if (isList(container)) {
    const found = existingIndex(token, container.length);
    if ('error' in found) return found.error;
    const list = document.writable(tokens);
    work.scan(container.length - found.index);
    if (Array.isArray(list)) list.splice(found.index, 1);
    return undefined;
  }
  if (container === STORED_NULL || !Object.hasOwn(container, token)) {
    return `Unable to remove nonexistent key: ${token}: ${MISSING}`;
  }
  const map = document.writable(tokens);
  if (!Array.isArray(map)) delete map[token];
  return undefined;
}
