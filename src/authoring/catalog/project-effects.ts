/** What the update of one copy does to the team's project, with its own bindings and exceptions. It compiles both states. */
import type { Manifest } from '#compiler/manifest';
import { type CompiledValidatingPolicy, checkOf, checksOf } from '#engine/policy';
import { type CopyFiles, copyManifests } from './copy-files.ts';
import { denialChanges } from './denial-changes.ts';
import {
  compileDocuments,
  documentsFor,
  errorText,
  isError,
  isPolicyManifest,
  loadFiles,
  type ProjectFiles,
  withEdits,
} from './project-files.ts';

export interface ProjectEffects {
  /** The effects, in words for the user. */
  readonly lines: readonly string[];
  /** The policy or a binding would no longer compile. */
  readonly error?: string;
  /** An exception no longer compiles. It cannot name a new check before the update, so the update continues. */
  readonly breaksException?: boolean;
  /** The names of the Deny bindings that stay as they are. */
  readonly keptDenials?: readonly string[];
}

/** `project` has all manifests of the project. `before` and `after` are the files of the copy in `folder`. */
export function projectEffects(
  project: ProjectFiles,
  folder: string,
  before: CopyFiles,
  after: CopyFiles,
): ProjectEffects {
  const [old, next] = [before, after].map((files) => compileCopy(project, folder, files)) as [Compiled, Compiled];
  if (old.error !== undefined) return { lines: [`its effect is not known, because it did not compile: ${old.error}`] };
  if (next.error !== undefined) return { lines: [], error: next.error };

  const pairs = next.policies.flatMap((policy) =>
    old.policies.filter(({ name }) => name === policy.name).map((earlier) => [earlier, policy] as const),
  );
  const broken = [...next.exceptionErrors].filter(([name]) => !old.exceptionErrors.has(name));
  return {
    lines: [
      ...pairs.flatMap((pair) => [...denialChanges(...pair), ...checkChanges(...pair)]),
      ...broken.map(([name, error]) => `edit the exception ${name}, which no longer compiles: ${error}`),
    ],
    breaksException: broken.length > 0,
    keptDenials: pairs.flatMap((pair) => keptDenials(...pair)),
  };
}

interface Compiled {
  readonly policies: readonly CompiledValidatingPolicy[];
  readonly error: string | undefined;
  /** By the name of the exception. */
  readonly exceptionErrors: ReadonlyMap<string, string>;
}

/** Only the part of the project that concerns the copy, so that an unrelated draft does not hide the effects. */
function compileCopy(project: ProjectFiles, folder: string, files: CopyFiles): Compiled {
  const ownFiles = copyManifests(folder, files);
  const own = loadFiles(ownFiles);
  const names = own.documents.filter(isPolicyManifest).map(({ name }) => name);

  const needed = documentsFor(names, loadFiles(withEdits(project, ownFiles)).documents);
  const exceptions = needed.filter(({ kind }) => kind === 'Exception');
  const rest = needed.filter((document) => !exceptions.includes(document));
  const { compiled, errors } = compileDocuments(documentsFor(names, rest));
  const [error] = [...own.diagnostics.filter(isError), ...errors];

  const errorOf = (some: readonly Manifest[]): string | undefined =>
    compileDocuments(documentsFor(names, [...rest, ...some])).errors[0]?.message;
  // A project can have hundreds, so each is compiled alone only if there is an error to find.
  const suspects = exceptions.length > 0 && errorOf(exceptions) !== undefined ? exceptions : [];
  const exceptionErrors = suspects.flatMap((exception) => {
    const text = errorOf([exception]);
    return text === undefined ? [] : [[exception.name, text] as const];
  });

  const policies = compiled?.validating ?? [];
  return { policies, error: error && errorText(error), exceptionErrors: new Map(exceptionErrors) };
}

/** Why a copy does not compile with the team's bindings, params and exceptions; `undefined` if it does. */
export function copyError(project: ProjectFiles, folder: string, files: CopyFiles): string | undefined {
  const { error, exceptionErrors } = compileCopy(project, folder, files);
  return error ?? [...exceptionErrors].map(([name, text]) => `the exception ${name}: ${text}`)[0];
}

function checkChanges(before: CompiledValidatingPolicy, after: CompiledValidatingPolicy): readonly string[] {
  const gone = checksOf(before).filter((check) => !checksOf(after).includes(check));
  const added = checksOf(after).filter((check) => !checksOf(before).includes(check));

  const messageOf = ({ validations }: CompiledValidatingPolicy, check: string): string | undefined =>
    validations.find((validation) => checkOf(validation) === check)?.message;
  const successorOf = (check: string): string | undefined =>
    gone.length === 1 && added.length === 1
      ? added[0]
      : added.find((candidate) => messageOf(after, candidate) === (messageOf(before, check) ?? ''));

  const successors = gone.map(successorOf);
  return [
    ...gone.map(
      (check, index) => `the check ${check} is ${successors[index] ? `renamed to ${successors[index]}` : 'gone'}`,
    ),
    ...added.filter((check) => !successors.includes(check)).map((check) => `the check ${check} is new`),
  ];
}

function keptDenials(before: CompiledValidatingPolicy, after: CompiledValidatingPolicy): readonly string[] {
  const earlier = before.bindings.map((binding) => JSON.stringify(binding));
  return after.bindings
    .filter((binding) => binding.validationActions.includes('Deny') && earlier.includes(JSON.stringify(binding)))
    .map(({ name }) => name);
}
