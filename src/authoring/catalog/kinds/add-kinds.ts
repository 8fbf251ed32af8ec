/** `postern add --kind`: makes a copy of a shipped policy judge custom workloads at admission. */
import { join, resolve } from 'node:path';
import { type ManifestFile, writeWhole } from '#authoring/files';
import { type Io, oneLine, spanToFilePosition } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { BINDING, type CopyFiles, DENY_OFF, PARAMS, POLICY, readCopyFiles, TESTS } from '../copy-files.ts';
import { compileForTrial, requireNoNewError, shippedDocuments } from '../edit-check/check-edit.ts';
import { isBinding, loadFiles, type ProjectFiles, readPolicyFolders, withEdits } from '../project-files.ts';
import { shippedFolder } from '../shipped.ts';
import { planFurtherTwins } from './further-bindings.ts';
import { excludingKinds, hasKindBinding, kindNotes, needsExclusion, withKindBindings } from './kind-bindings.ts';
import { listOutdatedKinds, type PolicyKinds, readPolicyKinds, readsPodTemplates, withKindRule } from './kind-rule.ts';
import { findDifferingTest } from './kind-trial.ts';

export interface KindOptions {
  /** Each is `<resource>.<group>`. */
  readonly kinds: readonly string[];
  /** The folder that has a folder for each policy. */
  readonly to: string;
  /** The folders and files of the whole project, with the team's own bindings. */
  readonly projectPaths: readonly string[];
}

export interface KindOutcome {
  /** What happened, for the user. It completes a sentence that begins with the folder, and can have several lines. */
  readonly outcome: string;
  /** Further lines, which say whether each kind is denied. */
  readonly actions: string;
  /** The copy cannot take the kinds, and no file was changed. */
  readonly isRefused: boolean;
}

/** Whether the shipped policy `name` can take custom kinds. Rejects with `InputError`. */
export async function takesKinds(name: string, io: Io): Promise<boolean> {
  const shipped = await readCopyFiles(join(shippedFolder(io), name));
  return readsPodTemplates(name, shipped.get(POLICY) ?? '');
}

/** Lists the kinds that an earlier release has added to the copy in `folder`. Rejects with `InputError`. */
export async function outdatedKindsOf(name: string, folder: string): Promise<readonly string[]> {
  return listOutdatedKinds(name, (await readCopyFiles(folder)).get(POLICY) ?? '');
}

/** Adds kinds to the copy of one policy. Rejects with `InputError` if a file cannot be read or written. */
export async function addKinds(name: string, options: KindOptions, io: Io): Promise<KindOutcome> {
  io.progress(`checking ${name}`);
  const folder = join(options.to, name);
  const project = await readPolicyFolders([folder, ...options.projectPaths], io);
  const copy = await readCopyFiles(folder);

  if (!copy.has(POLICY))
    throw new InputError(`${join(folder, POLICY)} does not exist; \`postern add ${name}\` copies the policy`);

  let plan: KindPlan;
  try {
    plan = planKinds(name, folder, copy, project, options.kinds);
    await checkPlan(plan, project, options.kinds, io);
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    const reason = oneLine(error.message.replace(/^nothing was written: /, ''));
    return { isRefused: true, actions: '', outcome: `cannot take ${options.kinds.join(' and ')}: ${reason}` };
  }

  // The policy comes last, so that no binding matches the kind by mistake if this is killed. It can then be repeated.
  const changed = plan.files.filter(({ name: path, text }) => text !== plan.present.get(path));
  for (const { name: path, text } of changed) await writeWhole(path, text);

  const state = changed.length > 0 ? 'now' : 'already';
  return {
    isRefused: false,
    outcome: `${state} judges ${options.kinds.join(' and ')}${plan.notes.map((note) => `\n  ${note}`).join('')}`,
    actions: plan.actions,
  };
}

interface KindPlan {
  readonly policy: PolicyKinds;
  /** The files as they will be, in the order in which to write them. */
  readonly files: readonly ManifestFile[];
  /** Their present texts, by path. */
  readonly present: ReadonlyMap<string, string>;
  /** What happens to the bindings outside the copy's `binding.yaml`. */
  readonly notes: readonly string[];
  readonly actions: string;
}

/** Edits the files in memory. Throws `InputError`. */
function planKinds(
  name: string,
  folder: string,
  copy: CopyFiles,
  project: ProjectFiles,
  kinds: readonly string[],
): KindPlan {
  const policyText = kinds.reduce((text, kind) => withKindRule(name, text, kind), copy.get(POLICY) ?? '');
  const policy = readPolicyKinds(name, policyText);

  const ownPaths = [POLICY, BINDING].map((file) => resolve(folder, file));
  const others = project.filter((file) => !ownPaths.includes(resolve(file.name)) && file.text.includes(name));
  const editedOthers = others.map((file) => ({ ...file, text: excludingKinds(file.name, file.text, policy) }));

  const withBindings = (file: string): string => withKindBindings(file, copy.get(file) ?? '', policy, kinds);
  const bindings = withBindings(BINDING);
  const spare = copy.has(DENY_OFF) ? [{ name: join(folder, DENY_OFF), text: withBindings(DENY_OFF) }] : [];
  const own = [
    { name: join(folder, BINDING), text: bindings },
    { name: join(folder, POLICY), text: policyText },
  ];
  const further = planFurtherTwins(editedOthers, withEdits(project, [...editedOthers, ...own]), {
    folder,
    policy,
    kinds,
  });
  const otherFiles = withEdits(editedOthers, further.files);
  if (
    !kinds.every((kind) => [bindings, ...otherFiles.map(({ text }) => text)].some((text) => hasKindBinding(text, kind)))
  )
    throw new InputError(`its ${BINDING} has no binding from which to make theirs`);

  const onlyExcluding = editedOthers
    .filter((file, index) => file.text !== others[index]?.text && otherFiles.includes(file))
    .map((file) => `edited ${file.name}, so that its bindings match only what they did before`);
  return {
    policy,
    files: [...otherFiles, ...spare, ...own],
    present: new Map([
      ...others.map((file) => [file.name, file.text] as const),
      ...[...copy].map(([file, text]) => [join(folder, file), text] as const),
    ]),
    notes: [...onlyExcluding, ...further.notes],
    actions: kindNotes(bindings, policy),
  };
}

/** Rejects with `InputError` if the edit would change another binding's verdicts, or judge the kinds wrongly. */
async function checkPlan(
  { policy, files }: KindPlan,
  project: ProjectFiles,
  kinds: readonly string[],
  io: Io,
): Promise<void> {
  const edited = withEdits(
    project,
    files.filter(({ name }) => !name.endsWith(DENY_OFF)),
  );
  requireNoNewError(project, edited);

  const shipped = await readCopyFiles(join(shippedFolder(io), policy.name));
  const trial = {
    compiled: compileForTrial(policy.name, edited, shipped).compiled,
    tests: shipped.get(TESTS) ?? '',
    defaultParams: shippedDocuments(shipped, PARAMS).map(({ object }) => object),
    now: io.now(),
  };
  const bindings = loadFiles(edited).documents.filter(isBinding);

  for (const kind of kinds) {
    // A binding in a `List` or in policy.yaml is not edited.
    const open = bindings.find(({ object }) => needsExclusion(object, kind, policy));
    if (open) {
      const { file, line } = spanToFilePosition(open.span([]));
      throw new InputError(
        `the binding ${open.name} in ${file}:${line} would match them too. Add them to its excludeResourceRules, and run this again`,
      );
    }

    const test = await findDifferingTest(kind, trial);
    if (test !== undefined)
      throw new InputError(
        `with your edits, the template of its test "${test}" gets another verdict than in a Deployment`,
      );
  }
}
