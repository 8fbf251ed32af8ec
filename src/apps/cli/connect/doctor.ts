/** `postern doctor`: finds out why a cluster does not get its policies. */

import { resolve } from 'node:path';
import type { ExitCode } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { type Diagnosis, diagnose, type HealthFinding, openFleet } from '#fleet/operations';
import { printFindings } from '../checks.ts';
import { withMoveFindings } from '../migrate/move-warnings.ts';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { readClusterArgument } from './cluster-name.ts';
import { CONTEXT_FLAG } from './flags.ts';
import { notify } from './notify.ts';
import { policyUpdates } from './policy-updates.ts';

export const doctor: Verb = defineVerb({
  name: 'doctor',
  usage: '[flags] [<cluster>]',
  description: [
    'Checks address, certificate, clock and latency of the function from this machine. Then it probes: a server-side dry run',
    'that the API server sends to the function, which answers with the revision that it serves and the state of its facts.',
    'Without a name it checks all clusters, and reads the whole store as the function would: signatures, digests and bundles.',
    'It warns of exceptions that end within two weeks, and of shipped policies that have an update. It needs no key. Each failure says how to fix it.',
    'Exit code 1: a cluster is not proved to enforce its channel, or a notification was not sent.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    context: CONTEXT_FLAG,
    all: { help: 'all clusters, as without a name' },
    notify: { help: 'post failures to the chat webhook in POSTERN_NOTIFY_URL; from 08:00 to 09:00 UTC also warnings' },
    output: { short: 'o', value: 'format', choices: ['text', 'json'], help: 'format of the report' },
  },
  examples: [
    ['postern doctor', 'is everything well? Also on a schedule'],
    ['postern doctor prod', 'why is this cluster not enforcing?'],
  ],
  async run(args, io): Promise<ExitCode> {
    const isAll = args.paths.length === 0;
    if (!isAll && args.given('all')) throw new InputError('give the name of one cluster, or --all');
    if (isAll && args.given('context')) throw new InputError('--context is for one cluster: give its name');
    const name = isAll ? undefined : readClusterArgument(args);

    let subject = resolve(args.text('project') ?? '.');
    try {
      const project = await readChosenProject(args);
      subject = project.url ?? subject;

      const [fleet, context] = [await openFleet(project, io), args.text('context')];
      const isText = args.text('output') !== 'json';
      const diagnosed = await diagnose(fleet, name, context);
      const { report: diagnosis, cutOver } = await withMoveFindings(diagnosed, fleet, { context, isText }, io);
      const findings = allFindings(diagnosis, isAll);
      const updates = await policyUpdates(project, io);
      if (args.text('output') === 'json') io.out(`${JSON.stringify({ ...diagnosis, updates }, null, 2)}\n`);
      else printFindings([...findings, ...updates], io);
      io.out(cutOver);

      const isNotified = !args.given('notify') || (await notify(subject, findings, io));
      return isNotified && findings.every(({ result }) => result !== 'failed') ? 0 : 1;
    } catch (error) {
      // The team must also hear of a store or a postern.yaml that cannot be read.
      const { message } = error as Error;
      if (args.given('notify')) await notify(subject, [{ check: 'doctor', result: 'failed', message }], io);
      throw error;
    }
  },
});

function allFindings(diagnosis: Diagnosis, namesClusters: boolean): readonly HealthFinding[] {
  const ofClusters = diagnosis.clusters.flatMap(({ name, findings }) =>
    findings.map((finding) => (namesClusters ? { ...finding, check: `${name} ${finding.check}` } : finding)),
  );
  return [...diagnosis.function, ...(diagnosis.store ?? []), ...ofClusters, ...diagnosis.exceptions];
}
