/** `add` checks an edit in memory before it writes any file. */
import { deniedBeforeRepair } from '#authoring/lint/repaired-later.ts';
import { type Io, oneLine } from '#authoring/output';
import type { Manifest } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import { groupsOf, objectsAt, stringAt } from '#engine/values';
import { type CopyFiles, PARAMS, POLICY, TEST_ATTESTOR, TESTS } from '../copy-files.ts';
import {
  compileDocuments,
  documentsFor,
  errorText,
  isError,
  loadFiles,
  newError,
  type ProjectFiles,
} from '../project-files.ts';
import { allowingScaling } from '../workload-bindings.ts';
import { findMismatch } from './find-mismatch.ts';
import { explainMismatch } from './mismatch-text.ts';
import { listUnmet } from './unmet.ts';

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
  readonly shipped: CopyFiles;
  readonly copy: CopyFiles;
  /** The copy is switched already, so there is no edit to refuse. */
  readonly isUnchanged: boolean;
}

/**
 * Tries an edit on sample objects. Rejects with `InputError` if a sample shows that the edit denies workloads elsewhere
 * than their Pods, or changes another verdict. Otherwise it gives what to add to the outcome: warnings, and what was
 * not checked. That is usually empty.
 */
export async function checkWorkloadEdit(
  { policy, before, after, shipped, copy, isUnchanged }: WorkloadEdit,
  io: Io,
): Promise<string> {
  io.progress(`checking ${policy}`);
  const { compiled, documents } = compileForTrial(policy, after, shipped);
  const present = compileForTrial(policy, before, shipped).compiled;
  const { mismatch, guessed, met, hasViolator } = await findMismatch({
    before: present,
    after: compiled,
    documents,
    tests: [shipped, copy].flatMap((files) => files.get(TESTS) ?? []),
    defaultParams: shippedDocuments(shipped, PARAMS).map(({ object }) => object),
    now: io.now(),
  });
  if (mismatch && isUnchanged) return `\nwarning: ${policy} ${explainMismatch(mismatch, documents)}`;
  if (mismatch) throw new InputError(`nothing was written: ${policy} ${explainMismatch(mismatch, documents)}`);

  if (!hasViolator) return '; that is not checked, because no object of its tests violates it with your params';

  const unmet = listUnmet(present, met, listShippedConditions(policy, shipped), io.now());
  const notes = [
    ...unmet.map(
      (what) =>
        `not checked: no sample has met all of ${what}. See with \`postern check\` whether it treats workloads like their Pods`,
    ),
    ...groupsOf(guessed, ({ situation }) => situation.identity.source ?? '').map(
      ([{ situation, request }]) =>
        `warning: if the objects of ${situation.identity.source} come from a workload, such as a ${request.kind.kind} \`${request.name}\`, name that too`,
    ),
    ...warnOfPatches(policy, after),
  ];
  return notes.map((note) => `\n  ${oneLine(note)}`).join('');
}

/** Compiles one policy of a project with its bindings, params and exceptions, for samples. Throws `InputError`. */
export function compileForTrial(
  policy: string,
  project: ProjectFiles,
  shipped: CopyFiles,
): { readonly compiled: CompiledPolicies; readonly documents: readonly Manifest[] } {
  // A file with a syntax error has no documents, so its bindings and exceptions would be missed.
  const unreadable = loadFiles(project.filter(({ text }) => text.includes(policy))).diagnostics.find(isError);
  if (unreadable) throw mustCompile(policy, errorText(unreadable));

  // The team's attestor is for other images than those of the tests, so it would let them all pass.
  const attestors = shippedDocuments(shipped, TEST_ATTESTOR);
  const isReplaced = ({ kind, name }: Manifest): boolean =>
    attestors.some((attestor) => attestor.kind === kind && attestor.name === name);

  const own = documentsFor([policy], loadFiles(project).documents).filter((document) => !isReplaced(document));
  const documents = [...own, ...attestors];
  return { compiled: compileAlone(policy, documents), documents };
}

export function shippedDocuments(shipped: CopyFiles, name: string): readonly Manifest[] {
  return loadFiles([{ name, text: shipped.get(name) ?? '' }]).documents;
}

/** Lists the match conditions of the shipped policy, with the one that `--workloads` adds. */
function listShippedConditions(policy: string, shipped: CopyFiles): readonly string[] {
  const { documents } = loadFiles([{ name: POLICY, text: allowingScaling(policy, shipped.get(POLICY) ?? '') }]);
  return documents
    .flatMap(({ object }) => objectsAt(object, 'spec', 'matchConditions'))
    .map((condition) => stringAt(condition, 'expression'));
}

/** Warns if Pods comply only through a patch, which comes too late for their workload. */
function warnOfPatches(policy: string, project: ProjectFiles): readonly string[] {
  const all = loadFiles(project).documents;
  const mutations = all.filter(({ kind }) => kind === 'MutatingAdmissionPolicy').map(({ name }) => name);
  if (mutations.length === 0) return [];

  const documents = documentsFor([policy, ...mutations], all);
  const { compiled } = compileDocuments(documents);
  if (!compiled)
    return ['not checked: whether Pods comply only through a patch, because your mutations do not compile'];
  return deniedBeforeRepair(documents, compiled).map(({ message, help }) => `warning: ${message}: ${help}`);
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
