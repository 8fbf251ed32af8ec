/** `add` checks an edit in memory before it writes any file. */
import { type Io, oneLine } from '#authoring/output';
import type { Manifest } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import { type Files, PARAMS, TEST_ATTESTOR, TESTS } from '../copy-files.ts';
import {
  compileDocuments,
  documentsFor,
  errorText,
  isError,
  loadFiles,
  newError,
  type ProjectFiles,
} from '../project-files.ts';
import { findMismatch } from './find-mismatch.ts';
import { explainMismatch } from './mismatch-text.ts';

/** Throws `InputError` if the edited project has an error that the present one lacks. */
export function requireNoNewError(before: ProjectFiles, after: ProjectFiles): void {
  const error = newError(before, after);
  if (error) throw new InputError(`nothing was written: your project would not compile: ${oneLine(errorText(error))}`);
}

export interface WorkloadEdit {
  readonly policy: string;
  /** The project in which the policy denies Pods, and the one in which it should deny their workloads too. */
  readonly before: ProjectFiles;
  readonly after: ProjectFiles;
  /** The files of the shipped policy, and those of the team's copy. */
  readonly shipped: Files;
  readonly copy: Files;
}

/**
 * Rejects with `InputError` unless the edit denies workloads exactly where their Pods are denied, and changes no other
 * verdict. Gives a caveat to add to the outcome, which is usually empty.
 */
export async function proveWorkloads({ policy, before, after, shipped, copy }: WorkloadEdit, io: Io): Promise<string> {
  io.progress(`checking ${policy}`);
  // A file with a syntax error has no documents, so its bindings and exceptions would be missed.
  const unreadable = loadFiles(after.filter(({ text }) => text.includes(policy))).diagnostics.find(isError);
  if (unreadable) throw mustCompile(policy, errorText(unreadable));

  const shippedDocuments = (name: string): readonly Manifest[] =>
    loadFiles([{ name, text: shipped.get(name) ?? '' }]).documents;
  // The team's attestor is for other images than those of the tests, so it would let them all pass.
  const attestors = shippedDocuments(TEST_ATTESTOR);
  const isReplaced = ({ kind, name }: Manifest): boolean =>
    attestors.some((attestor) => attestor.kind === kind && attestor.name === name);
  const documentsIn = (project: ProjectFiles): readonly Manifest[] => [
    ...documentsFor([policy], loadFiles(project).documents).filter((document) => !isReplaced(document)),
    ...attestors,
  ];

  const documents = documentsIn(after);
  const { mismatch, hasViolator } = await findMismatch({
    before: compileAlone(policy, documentsIn(before)),
    after: compileAlone(policy, documents),
    documents,
    tests: [shipped, copy].flatMap((files) => files.get(TESTS) ?? []),
    defaultParams: shippedDocuments(PARAMS).map(({ object }) => object),
    now: io.now(),
  });
  if (mismatch) throw new InputError(`nothing was written: ${policy} ${explainMismatch(mismatch, documents)}`);

  return hasViolator ? '' : '; that is not checked, because no object of its tests violates it with your params';
}

/** Validating policies do not affect each other, so one can be judged without the rest. Throws `InputError`. */
function compileAlone(policy: string, documents: readonly Manifest[]): CompiledPolicies {
  const { compiled, errors } = compileDocuments(documents);
  const validating = compiled?.validating.filter(({ name }) => name === policy) ?? [];
  if (!compiled || validating.length === 0)
    throw mustCompile(policy, errors[0] ? errorText(errors[0]) : 'its files have no policy of that name');

  const exceptions = compiled.exceptions?.filter(({ policies }) => policies.includes(policy));
  return { ...compiled, validating, mutating: [], ...(exceptions && { exceptions }) };
}

function mustCompile(policy: string, reason: string): InputError {
  return new InputError(
    `nothing was written: ${policy} must compile, so that the edit can be checked: ${oneLine(reason)}`,
  );
}
