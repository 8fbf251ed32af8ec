/** Compiles documents of kind `Attestor`, and checks that policies name them correctly. */
import type { GenericSchema } from 'valibot';
import type { Diagnostic } from '#engine/diagnostics';
import { type FieldPath, nearest } from '#engine/kubernetes';
import { type CompiledAttestor, DEFAULT_ROOT, withRootOrigin } from '#engine/policy';
import { type Read, readBy } from '#engine/schema';
import { type JsonObject, objectAt, stringAt } from '#engine/values';
import { isPolicyDocument, type PolicyDocument } from '../policy-document.ts';
import { type ImageCall, imageCalls, VERIFYING_FUNCTIONS } from './image-calls.ts';
import { mirrorErrors } from './mirrors.ts';
import { isCosignPublicKey } from './public-key.ts';
import { ATTESTOR_SCHEMA, PEM_PUBLIC_KEY, TRUSTED_ROOT_SCHEMA } from './schema.ts';
import { attestorSlips } from './slips.ts';
import { BUILT_IN_ROOT, FETCHED_ANNOTATION, missingSection, ROOT_SECTIONS } from './trusted-roots.ts';

export interface Attestors {
  /** Absent when there are none, and no policy asks about images. */
  readonly attestors?: readonly CompiledAttestor[];
  readonly diagnostics: readonly Diagnostic[];
}

export function compileAttestors(documents: readonly PolicyDocument[]): Attestors {
  const diagnostics: Diagnostic[] = [];
  const ofKind = (kind: string): readonly PolicyDocument[] =>
    documents.filter((one) => one.apiVersion.startsWith('postern.dev/') && one.kind === kind);
  const roots = new Map<string, JsonObject>([[DEFAULT_ROOT, BUILT_IN_ROOT]]);
  for (const document of ofKind('TrustedRoot')) {
    read(TRUSTED_ROOT_SCHEMA, document, diagnostics);
    const { name, object } = document;
    const fetched = stringAt(object, 'metadata', 'annotations', FETCHED_ANNOTATION);
    roots.set(name, withRootOrigin(objectAt(object, 'spec') ?? {}, { name, fetched }));
  }
  const calls = documents.flatMap(imageCalls);
  // A file with only an attestor, as an editor checks it, does not show who uses it.
  const hasPolicies = documents.some(isPolicyDocument);
  const attestors = ofKind('Attestor').flatMap((document) => {
    const attestor = compileAttestor(document, roots, diagnostics);
    if (!attestor) return [];
    const slips = attestorSlips(document, attestor, !hasPolicies || isUsed(attestor.name, calls));
    diagnostics.push(...mirrorErrors(document, attestor, documents), ...slips);
    return attestor;
  });
  const names = ofKind('Attestor').map(({ name }) => name);
  for (const { document, path, name, args } of calls) {
    const [, given] = args;
    if (!given) continue;
    if (given.kind !== 'const')
      diagnostics.push(error(document, path, `the attestor of \`${name}\` must be a string literal`));
    else if (typeof given.value === 'string' && !names.includes(given.value))
      diagnostics.push(unknown(document, path, 'Attestor', given.value, names));
  }
  return { ...(attestors.length + calls.length > 0 ? { attestors } : {}), diagnostics };
}

function compileAttestor(
  document: PolicyDocument,
  roots: ReadonlyMap<string, JsonObject>,
  diagnostics: Diagnostic[],
): CompiledAttestor | undefined {
  const spec = read(ATTESTOR_SCHEMA, document, diagnostics)?.spec;
  if (!spec) return undefined;
  const {
    key = '',
    identities = [],
    trustedRoot = DEFAULT_ROOT,
    transparencyLog = true,
    onUnavailable = 'Deny',
    ...rest
  } = spec;
  const root = roots.get(trustedRoot);
  if (!root)
    diagnostics.push(unknown(document, ['spec', 'trustedRoot'], 'TrustedRoot', trustedRoot, [...roots.keys()]));
  const keys = [...key.matchAll(PEM_PUBLIC_KEY)].map(([, body = '']) => body.replace(/\s/g, ''));
  if (!keys.every(isCosignPublicKey)) {
    const message = '`spec.key` is damaged, or of a type that cosign does not sign with: copy all of cosign.pub';
    diagnostics.push(error(document, ['spec', 'key'], message));
  }
  const needsRoot = transparencyLog || identities.length > 0;
  const trust = { identities, transparencyLog, trustedRoot: (needsRoot && root) || {} };
  const missing = root && missingSection(trust);
  if (missing) {
    const message = `the trusted root \`${trustedRoot}\` has no ${ROOT_SECTIONS[missing]}, so no signature could be verified`;
    const help = `add the right root with \`postern add --trusted-root\`${missing === 'tlogs' ? ', or write `transparencyLog: false`' : ''}`;
    diagnostics.push({ ...error(document, ['spec', 'trustedRoot'], message), help });
  }
  return { name: document.name, ...rest, keys, onUnavailable, ...trust };
}

/** Whether a call verifies with this attestor. Where policies only pin digests, an attestor is there to say which. */
function isUsed(attestor: string, calls: readonly ImageCall[]): boolean {
  const verifying = calls.filter(({ name }) => VERIFYING_FUNCTIONS.includes(name));
  if (verifying.length === 0) return calls.some(({ name }) => name === 'images.digest');
  return verifying.some(({ args: [, given] }) => given?.kind === 'const' && given.value === attestor);
}

function read<Schema extends GenericSchema>(
  schema: Schema,
  document: PolicyDocument,
  diagnostics: Diagnostic[],
): Read<Schema> | undefined {
  const result = readBy(schema, document.object);
  if ('value' in result) return result.value;
  for (const { path, message } of result.faults) {
    const isNotation = /^nota(?:ry|tion)/.test(String(path[1]));
    diagnostics.push(error(document, path, isNotation ? 'Notation is not supported: sign with cosign' : message));
  }
  return undefined;
}

function unknown(
  document: PolicyDocument,
  path: FieldPath,
  kind: string,
  name: string,
  names: readonly string[],
): Diagnostic {
  const near = nearest(name, names);
  const help = near === undefined ? 'add it: see docs/guides/images.md' : `did you mean \`${near}\`?`;
  return { ...error(document, path, `there is no ${kind} \`${name}\` in these files`), help };
}

function error(document: PolicyDocument, path: FieldPath, message: string): Diagnostic {
  return { severity: 'error', code: 'invalid-attestor', message, span: document.span(path) };
}
