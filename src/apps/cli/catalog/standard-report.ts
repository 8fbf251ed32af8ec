/** `postern catalog --standard`: which controls the project denies, warns about or lacks. */

import {
  type ControlCoverage,
  coverageOf,
  type PoliciesOfProject,
  readShippedPolicies,
  type Standard,
} from '#authoring/catalog';
import { readPolicies } from '#authoring/check';
import { type Io, paint, wrap } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { plural } from '#engine/values';
import { findProject } from '#fleet/project';
import type { Arguments } from '../arguments.ts';
import { viewFor, viewRequest } from '../cluster-flag.ts';
import { readChosenProject } from '../project-flag.ts';

const CAVEAT =
  'The mapping of policies to controls is model-labelled. It helps with an audit, but does not prove compliance.';

const TITLES: Readonly<Record<ControlCoverage['status'], string>> = {
  denies: 'denied',
  warns: 'only warned about or audited',
  lacks: 'lacking',
  elsewhere: 'admission cannot enforce',
};

export async function reportStandard(
  standard: Standard,
  args: Arguments<'cluster' | 'output' | 'project'>,
  io: Io,
): Promise<void> {
  const output = args.text('output') ?? 'text';
  if (output === 'markdown') throw new InputError('--standard has the formats text and json');
  const { controls, unknown } = coverageOf(standard, await projectPolicies(args, io), await readShippedPolicies(io));
  for (const line of unknown) io.err(`${line}\n`);
  const { id, title, scope } = standard;
  if (output === 'json') {
    io.out(`${JSON.stringify({ standard: id, title, scope, labelled: 'model', controls }, null, 2)}\n`);
    return;
  }
  io.out(`${paint(io, 'bold', title)}\n${wrap(scope).join('\n')}\n`);
  const [idWidth = 0, topicWidth = 0] = (['id', 'topic'] as const).map(
    (field) => Math.max(...controls.map((one) => one[field].length)) + 2,
  );
  for (const [status, heading] of Object.entries(TITLES)) {
    const members = controls.filter((one) => one.status === status);
    if (members.length > 0) io.out(`\n${paint(io, 'bold', `${heading}: ${members.length}`)}\n`);
    for (const control of members)
      io.out(`  ${control.id.padEnd(idWidth)}${control.topic.padEnd(topicWidth)}${detailOf(control)}\n`);
  }
  const hint = controls.some(({ status, switchedOff }) => status === 'lacks' && switchedOff.length === 0)
    ? ` \`postern add --standard ${id}\` copies the policies for it.`
    : '';
  io.out(`\n${wrap(CAVEAT + hint).join('\n')}\n`);
}

function detailOf({ status, policies, switchedOff, available, elsewhere }: ControlCoverage): string {
  if (status === 'elsewhere') return `up to ${elsewhere}`;
  if (status === 'lacks' && switchedOff.length > 0) return `fill in the settings of ${switchedOff.join(', ')}`;
  if (status === 'lacks') return `add ${available.join(', ')}`;
  return policies
    .map(({ name, action, isPartial, exceptions }) => {
      const limits = [
        ...(action === status ? [] : [action]),
        ...(isPartial ? ['in part'] : []),
        ...(exceptions > 0 ? [plural(exceptions, 'exception')] : []),
      ];
      return limits.length > 0 ? `${name} (${limits.join(', ')})` : name;
    })
    .join(', ');
}

async function projectPolicies(args: Arguments<'cluster' | 'project'>, io: Io): Promise<PoliciesOfProject | undefined> {
  if (args.text('project') === undefined && !(await findProject(undefined))) {
    io.err('postern.yaml was not found, so this shows only the shipped policies\n');
    return undefined;
  }
  const view = await viewRequest(args, io);
  const { compiled, objects = [] } = await readPolicies(
    (await readChosenProject(args)).policies,
    { exclude: [], declared: view.declared },
    io,
  );
  if (view.cluster !== undefined) return { compiled: viewFor(compiled, view, io), manifests: objects };
  // Without a cluster, the selectors of bindings stay, so that they show as partial.
  const activeExceptions = (compiled.exceptions ?? []).filter(({ expires }) => Date.parse(expires) > view.now);
  return { compiled: { ...compiled, activeExceptions }, manifests: objects };
}
