/** Where policies call the `images` library. */
import type { FieldPath } from '#engine/kubernetes';
import { type ExtensionCall, extensionCalls } from '../expressions/extension-calls.ts';
import { listWrittenExpressions } from '../expressions/written-expressions.ts';
import { isPolicyDocument, type PolicyDocument } from '../policy-document.ts';

/** The CEL functions that check an image's signatures. */
export const VERIFYING_FUNCTIONS: readonly string[] = [
  'images.verify',
  'images.attestations',
  'images.newestAttestations',
];

export interface ImageCall extends ExtensionCall {
  readonly document: PolicyDocument;
  readonly path: FieldPath;
}

export function imageCalls(document: PolicyDocument): readonly ImageCall[] {
  if (!isPolicyDocument(document)) return [];
  return listWrittenExpressions(document)
    .filter(({ source }) => source.includes('images'))
    .flatMap(({ source, path }) => extensionCalls(source).map((call) => ({ document, path, ...call })))
    .filter(({ name }) => name.startsWith('images.'));
}

/** Whether the documents have anything for `compileAttestors`: an attestor, a trusted root, or a call of the library. */
export function concernImages(documents: readonly PolicyDocument[]): boolean {
  return documents.some((one) => one.kind === 'Attestor' || one.kind === 'TrustedRoot' || imageCalls(one).length > 0);
}
