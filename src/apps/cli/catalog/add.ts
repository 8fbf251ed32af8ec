/** `postern add`: copies policies that ship with postern into the user's repository. */
import { existsSync } from 'node:fs';
import { join, relative } from 'node:path';
import {
  addPolicies,
  addTrustedRoots,
  copiedPolicies,
  enforcePolicies,
  misplacedCopies,
  policiesFor,
  readShippedPolicies,
  requireCustomKind,
  STANDARDS,
  standardNamed,
  updatePolicies,
} from '#authoring/catalog';
import { type ExitCode, type Io, oneLine } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { previewFix, publishFix } from '#fleet/operations/hints.ts';
import { loadProject, type Project } from '#fleet/project';
import { defineVerb, type Verb } from '../verb.ts';
import { addKindsToCopies, policiesTakingKinds, printKindCaveats, updateKinds } from './add-kinds.ts';

/** `add` works without the store, so it cannot tell what the channel has. */
const REPLACES_FILE = 'That publishes all your sources, and replaces any bundle that was published as a file.';

export const addVerb: Verb = defineVerb({
  name: 'add',
  usage: '[flags] <policy>... | --standard <name> | --update',
  description: [
    'Copies the folder of each policy: the policy, its bindings, its settings and its tests. They are yours from then on.',
    'Validating policies only warn and write into the audit log, unless --deny is given. Nothing is overwritten: for a',
    'policy that you have already, it prints the diff from your copy to this release, and ends with exit code 2.',
    '--update merges that into your copies instead, and says what it changes in your project. Exit code 1: a copy is left as it was,',
    'as when your edits conflict, or an exception needs an edit. With --kind it means that a policy cannot take the kind.',
  ].join(' '),
  flags: {
    to: { value: 'folder', help: 'where the folders of policies are; by default `policies`' },
    deny: { help: 'deny from the start' },
    enforce: { help: 'copy nothing, but switch your copies from Warn to Deny; your edits stay' },
    workloads: { help: 'with --deny or --enforce: deny Deployments and the like too, not only their Pods' },
    kind: {
      value: 'name',
      many: true,
      help: 'also judge this custom workload, such as rollouts.argoproj.io for Argo Rollouts; for new and existing copies',
    },
    update: { help: 'merge this release into your copies, or into those named; edits, params and Deny stay' },
    standard: {
      value: 'name',
      help: `the validating policies for ${STANDARDS.map(({ id }) => id).join(', ')} that you do not have yet`,
    },
    'trusted-root': {
      value: 'file',
      help: "add or renew Sigstore's trusted_root.json, or the roots that `gh attestation trusted-root` prints",
    },
  },
  examples: [
    ['postern add pod-security-baseline', 'into policies/pod-security-baseline'],
    ['postern add external-ips ingress-snippets --deny', 'two policies that deny'],
    ['postern add --standard cis', 'warn of all that breaks section 5 of the CIS benchmark'],
    ['postern add --standard cis --enforce', 'later, deny it'],
    ['postern add latest-tag --kind rollouts.argoproj.io', 'judge a Rollout when it is applied, as a Deployment is'],
    ['postern add --update', 'after an upgrade, get the fixes for all my copies'],
  ],
  async run(args, io): Promise<ExitCode> {
    const [standard, to] = [args.text('standard'), args.text('to') ?? 'policies'];
    const workloads = args.given('workloads');
    if (workloads && !args.given('deny') && !args.given('enforce'))
      throw new InputError('--workloads needs --deny or --enforce');

    const other = (['deny', 'enforce', 'kind', 'trusted-root'] as const).find((flag) => args.given(flag));
    if (args.given('update') && other)
      throw new InputError(`--update and --${other} are two steps: run one after the other`);
    if (args.given('update')) return update(args.paths, standard, to, io);

    const kinds = [...new Set(args.texts('kind'))];
    kinds.forEach(requireCustomKind);

    const root = args.text('trusted-root');
    if (root !== undefined) {
      for (const line of await addTrustedRoots(root, to, io)) io.out(`${line}\n`);
      if (args.paths.length === 0 && standard === undefined) return 0;
    }
    if (args.paths.length === 0 && standard === undefined)
      throw new InputError('no policy is given; `postern catalog` lists them');

    const request = { named: args.paths, standard, to, workloads, kinds };
    return args.given('enforce') ? enforce(request, io) : copy(request, args.given('deny'), io);
  },
});

interface AddRequest {
  /** The policies that the command line names. */
  readonly named: readonly string[];
  readonly standard: string | undefined;
  readonly to: string;
  readonly workloads: boolean;
  readonly kinds: readonly string[];
}

async function copy(request: AddRequest, deny: boolean, io: Io): Promise<ExitCode> {
  const { named, standard, to, workloads, kinds } = request;
  const isThere = (name: string): boolean => existsSync(join(to, name));
  if (deny && (standard !== undefined || named.some(isThere)))
    io.err('--deny is for new copies. To switch those that you have, use --enforce\n');

  // With --kind, an existing copy is extended, and a named policy that cannot take a kind is not copied.
  const ofStandard = standard === undefined ? [] : await missingFor(standard, to, io);
  const forKinds = await chooseForKinds(request, ofStandard, io);
  const wanted = kinds.length === 0 ? named : named.filter((name) => forKinds.includes(name) && !isThere(name));
  const names = [...wanted, ...ofStandard];
  if (names.length + forKinds.length === 0) return kindsExitCode(request, forKinds, []);

  const options = { names, to, deny, workloads, projectPaths: await projectPaths(to) };
  const { added, existing } = await addPolicies(options, io);
  for (const { folder, patch } of existing) {
    io.out(patch);
    const state =
      patch === '' ? 'up to date' : 'differs from this release; to merge that and keep your edits, use --update';
    io.err(`postern: \`${folder}\` is there already, and ${state}\n`);
  }
  if (existing.length > 0) return 2;
  for (const { folder, note } of added) io.out(`added ${folder}${note}\n`);

  const extended = await addKindsToCopies(forKinds, { ...options, kinds, showsActions: true }, io);
  if (extended.length > 0) printKindCaveats(kinds, io);

  const project = await findOwnProject();
  if (added.length > 0) {
    const publishStep = project ? ` If that passes, ${publishFix(project)}.\n${REPLACES_FILE}` : '';
    io.out(`\nREADME.md in each folder says what to set. Then run \`postern test\`.${publishStep}\n`);
  } else if (project && extended.length > 0) io.out(`\n${previewFix(project, 'that')}.\n`);
  return kindsExitCode(request, forKinds, extended);
}

async function enforce(request: AddRequest, io: Io): Promise<ExitCode> {
  const { named, standard, to, workloads, kinds } = request;
  const { names = [], needAttestor = [] } =
    standard === undefined ? {} : policiesFor(standardNamed(standard), await readShippedPolicies(io));
  const copied = [...names, ...needAttestor].filter((name) => existsSync(join(to, name)));
  if (named.length + copied.length === 0)
    throw new InputError(
      `\`${to}\` has no policy of this standard; \`postern add --standard ${standard}\` copies them`,
    );

  const missing = names.filter((name) => !copied.includes(name));
  if (missing.length > 0) io.err(`not in \`${to}\`, and so not enforced: ${missing.join(', ')}\n`);

  const options = { to, workloads, projectPaths: await projectPaths(to) };
  const forKinds = await chooseForKinds(request, [], io);
  const extended = await addKindsToCopies(forKinds, { ...options, kinds, showsActions: false }, io);

  // A copy that should take the kinds, and cannot, is left as it is.
  const isLeft = (name: string): boolean =>
    kinds.length > 0 && !extended.includes(name) && (named.includes(name) || forKinds.includes(name));
  const switching = [...named, ...copied].filter((name) => !isLeft(name));
  for (const line of await enforcePolicies({ ...options, names: switching }, io)) io.out(`${line}\n`);
  if (extended.length > 0) printKindCaveats(kinds, io);

  const project = await findOwnProject();
  if (project && switching.length > 0) io.out(`\n${previewFix(project, 'that')}.\n`);
  return kindsExitCode(request, forKinds, extended);
}

/** The policies that get the kinds: of those that are named or belong to the standard, each that can take one. */
async function chooseForKinds(
  { named, standard, to, kinds }: AddRequest,
  newOfStandard: readonly string[],
  io: Io,
): Promise<readonly string[]> {
  if (kinds.length === 0) return [];
  const ofStandard = standard === undefined ? [] : await copiedFor(standard, to, io);
  return policiesTakingKinds([...new Set([...named, ...ofStandard, ...newOfStandard])], io);
}

/** It is 1 if a policy lacks the kinds, unless it only came with a standard and reads no Pod template. */
function kindsExitCode(
  { named, kinds }: AddRequest,
  forKinds: readonly string[],
  extended: readonly string[],
): ExitCode {
  return kinds.length > 0 && [...named, ...forKinds].some((name) => !extended.includes(name)) ? 1 : 0;
}

async function update(named: readonly string[], standard: string | undefined, to: string, io: Io): Promise<ExitCode> {
  const names = [...named, ...(named.length === 0 || standard !== undefined ? await copiedFor(standard, to, io) : [])];
  if (named.length === 0) for (const line of await misplacedCopies(to, io)) io.out(`${line}\n`);
  if (names.length === 0)
    throw new InputError(
      `\`${to}\` has no copy to update: with --to, name the folder that has a folder for each policy`,
    );

  const paths = await projectPaths(to);
  const stateByFolder = new Map<string, string>();
  const states = new Set<string | undefined>();
  for await (const { folder, state, outcome, effects = [] } of updatePolicies(names, to, paths, io)) {
    io.out(`${folder} ${outcome}\n`);
    for (const effect of effects) io.out(`  ${oneLine(effect)}\n`);
    stateByFolder.set(folder, state);
    states.add(state);
  }
  for (const [folder, state] of stateByFolder)
    if (state === 'updated' || state === 'current')
      states.add(await updateKinds(folder, { to, projectPaths: paths }, io));

  if (states.has('updated')) {
    const project = await findOwnProject();
    io.out(`\nRun \`postern test\`.${project ? ` ${previewFix(project, 'the update')}.` : ''}\n`);
  }
  return states.has('stopped') || states.has('unfinished') ? 1 : 0;
}

/** The project of the working folder. `add` needs none, so a broken one counts as none. */
async function findOwnProject(): Promise<Project | undefined> {
  try {
    return await loadProject(undefined);
  } catch (error) {
    if (error instanceof InputError) return undefined;
    throw error;
  }
}

/** The `policies` of postern.yaml, if the copies are among them. */
async function projectPaths(to: string): Promise<readonly string[]> {
  const paths = (await findOwnProject())?.policies ?? [];
  // An entry can be the folder of the copies, one above it, or that of one copy.
  const isRelated = (path: string): boolean =>
    [relative(path, to), relative(to, path)].some((way) => !way.startsWith('..'));
  return paths.some(isRelated) ? paths : [to];
}

/** The copies in the folder `to`: all, or those for a standard. */
async function copiedFor(standard: string | undefined, to: string, io: Io): Promise<readonly string[]> {
  const copied = await copiedPolicies(to, io);
  if (standard === undefined) return copied;

  const { names, needAttestor } = policiesFor(standardNamed(standard), await readShippedPolicies(io));
  return copied.filter((name) => [...names, ...needAttestor].includes(name));
}

/** The policies for a standard that the folder `to` lacks. Says on standard error what is left out. */
async function missingFor(standard: string, to: string, io: Io): Promise<readonly string[]> {
  const { names, needAttestor } = policiesFor(standardNamed(standard), await readShippedPolicies(io));
  const isThere = (name: string): boolean => existsSync(join(to, name));
  const [kept, optional] = [names.filter(isThere), needAttestor.filter((name) => !isThere(name))];
  if (kept.length > 0) io.err(`already there, and not changed: ${kept.join(', ')}\n`);
  if (optional.length > 0) io.err(`left out, because they need your signing keys: ${optional.join(', ')}\n`);
  return names.filter((name) => !isThere(name));
}
