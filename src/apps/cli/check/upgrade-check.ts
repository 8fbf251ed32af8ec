/** `postern upgrade-check`: which policies decide otherwise after a cluster gets a newer version of Kubernetes. */

import { COMPARISON_REPORTS, comparePolicySets, openTargets } from '#authoring/check';
import { readManifests } from '#authoring/files';
import { type ExitCode, type Io, printDiagnostics } from '#authoring/output';
import { compilePolicies, upgradeLimits, upgradeWarnings } from '#compiler/compile';
import { loadManifests } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import {
  DEFAULT_VERSION,
  EXACT_VERSIONS,
  exactVersion,
  KNOWN_VERSIONS,
  minorOf,
  NEWEST_VERSION,
} from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { plural } from '#engine/values';
import type { Arguments } from '../arguments.ts';
import { decidingLike, versionOfContext } from '../kubernetes-version.ts';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { TARGET_FLAGS, targetOptions } from './targets.ts';

/** Without `--to`, the upgrade ends at the first of these that is newer than `--from`. */
const DEFAULT_TARGETS = EXACT_VERSIONS.filter((version) => minorOf(version) > minorOf(DEFAULT_VERSION));
const WITH_DATA = `there is data for ${KNOWN_VERSIONS.join(', ')}`;

export const upgradeCheck: Verb = defineVerb({
  name: 'upgrade-check',
  usage: '[flags] [<policies> [<manifest|folder|->...]]',
  description: [
    'Finds expressions that a newer API server refuses or evaluates otherwise, and says what to write so that both versions',
    'agree. With manifests, or with the objects of a cluster, it also judges each object as both versions do, and shows those',
    'with another result. The policies are those of the project, or at the first path. Exit code 1: something changes;',
    '3: an object is undecided, or nothing is known of a part of the upgrade.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    from: {
      value: 'version',
      help: `the version now; default: that of the cluster, or ${DEFAULT_VERSION}; ${WITH_DATA}`,
    },
    to: {
      value: 'version',
      help: `the version after the upgrade; default: the first of ${DEFAULT_TARGETS.join(' and ')} that is newer; ${WITH_DATA}`,
    },
    ...TARGET_FLAGS,
  },
  examples: [
    ['postern upgrade-check --from 1.36 --to 1.37 policies/', 'what do I have to change before the upgrade?'],
    ['postern upgrade-check policies/ deploy/', 'which of my manifests would be denied after it?'],
    ['postern upgrade-check --context prod', 'the same for what is in a cluster'],
  ],
  async run(args, io): Promise<ExitCode> {
    const from = args.text('from') ?? (await versionOfContext(args.text('context'), io)) ?? DEFAULT_VERSION;
    const to = args.text('to') ?? DEFAULT_TARGETS.find((version) => minorOf(version) > minorOf(from)) ?? NEWEST_VERSION;
    const malformed = [from, to].find((version) => !/^1\.\d{1,3}$/.test(version));
    if (malformed !== undefined)
      throw new InputError(`\`${malformed}\` is not a minor version of Kubernetes: write it like 1.33`);
    if (minorOf(from) >= minorOf(to)) throw new InputError(`--to must be newer than --from, which is ${from}`);
    const [given, ...manifests] = args.paths;
    const paths = given === undefined ? (await readChosenProject(args)).policies : [given];
    const { documents, diagnostics } = loadManifests(await readManifests(paths, io, args.texts('exclude')));
    const now = compilePolicies(documents, { kubernetes: exactVersion(from) });
    if (!now.compiled || diagnostics.some(({ severity }) => severity === 'error')) {
      printDiagnostics([...diagnostics, ...now.diagnostics], io);
      throw new InputError(`the policies in \`${paths.join('`, `')}\` do not compile for ${from}`);
    }
    const later = compilePolicies(documents, { kubernetes: exactVersion(to) });
    const found = [
      ...later.diagnostics.filter(({ severity }) => severity === 'error'),
      ...upgradeWarnings(documents, from, to),
    ];
    printDiagnostics(found, io, { showsEach: true });
    const changed = await changedObjects(args, manifests, now.compiled, [from, to], io);
    const { unknown, notes } = upgradeLimits(from, to);
    for (const note of notes) io.err(`note: ${note}\n`);
    for (const steps of unknown) io.out(`no data for Kubernetes ${steps}: this part of the upgrade is not checked\n`);
    if (found.length > 0) io.out(`${plural(found.length, 'place')} can decide otherwise in Kubernetes ${to}\n`);
    if (found.length > 0) return 1;
    if (changed !== 0) return changed;
    if (unknown.length > 0) return 3;
    io.out(`no expression is known to decide otherwise in Kubernetes ${to}\n`);
    return 0;
  },
});

/** Judges the objects of the command line as both versions do, and prints those with another result. */
async function changedObjects(
  args: Arguments<keyof typeof TARGET_FLAGS>,
  manifests: readonly string[],
  compiled: CompiledPolicies,
  [from, to]: readonly [string, string],
  io: Io,
): Promise<ExitCode> {
  if (manifests.length === 0 && args.text('context') === undefined) return 0;
  const targets = await openTargets(targetOptions(args, manifests, io), [compiled], io);
  const comparison = await comparePolicySets(
    targets,
    { compiled: decidingLike(compiled, from) },
    { compiled: decidingLike(compiled, to) },
    io,
  );
  io.out(COMPARISON_REPORTS.text(comparison, io));
  return comparison.exitCode;
}
