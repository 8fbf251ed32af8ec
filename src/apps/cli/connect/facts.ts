/** `postern facts`: sends what policies must know about a cluster, once or all the time. */

import { type ExitCode, type Io, oneLine } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { plural } from '#engine/values';
import { type Audit, type Fleet, isComplete, type SentFacts } from '#fleet/operations';
import { auditAwaitsSync } from '#fleet/operations/audit/unsynced-setting.ts';
import { createAuditor, pushSnapshot, readSenderSettings, runSender, type SentProbe, sendProbe } from '#sender';
import { FACTS_MAX_AGE_SECONDS, queriesOf } from '#snapshots';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { readClusterArgument } from './cluster-name.ts';
import { CONTEXT_FLAG } from './flags.ts';

export const facts: Verb = defineVerb({
  name: 'facts',
  usage: 'push|watch [flags] <cluster>',
  description: [
    'Most policies need nothing but the request. For the others, this sends the labels of namespaces, param objects,',
    `looked-up objects and RBAC rules, signed. After ${FACTS_MAX_AGE_SECONDS / 60} minutes they count as old: where the webhooks fail open, they still`,
    'deny and patch, with a warning, and where they fail closed, a request that needs them is refused.',
    'So let `watch` run for such clusters: it sends within a second or two of each change.',
    'For a cluster with `sender: true` it also probes, and stores the result for `status`, `doctor` and `sync`.',
    'Such a cluster, or one with `audit: true`, is also audited for `postern report`: each hour, and after each revision.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    context: CONTEXT_FLAG,
    every: { value: 'seconds', help: 'how often `watch` sends while nothing changes; default 60' },
  },
  examples: [
    ['postern facts push prod', 'once'],
    ['postern facts watch prod --every 30', 'until you stop it'],
  ],
  async run(args, io): Promise<ExitCode> {
    const [action, ...paths] = args.paths;
    if (action !== 'push' && action !== 'watch') throw new InputError('write `facts push` or `facts watch`');
    const name = readClusterArgument({ paths });
    const every = Number(args.text('every') ?? 60);
    if (!(every >= 5 && every < FACTS_MAX_AGE_SECONDS))
      throw new InputError(`--every must be from 5 to ${FACTS_MAX_AGE_SECONDS - 1} seconds`);
    const context = args.text('context');
    const target = { name, context, readProject: () => readChosenProject(args, name) };
    if (action === 'push') {
      const fleet = await (await readSenderSettings(target, io)).open();
      const code = print(name, await pushSnapshot(fleet, name, context), io);
      const ofProbe = printProbe(name, await sendProbe(fleet, name, context), io);
      await warnOfUnsyncedAudit(fleet, name, io);
      let ofReports: ExitCode = 0;
      const onReports = (failure: string | undefined): void => {
        ofReports = printReports(name, failure, io);
      };
      return (
        printAudit(name, await createAuditor(fleet, name, { context, onReports })(), io) || ofReports || ofProbe || code
      );
    }
    const stop = new AbortController();
    void io.interrupted().then(() => stop.abort());
    await runSender(
      {
        ...target,
        everyMs: every * 1000,
        signal: stop.signal,
        onSnapshot: (result) => print(name, result, io),
        onProbe: (result) => printProbe(name, result, io),
        onAudit: (result) => printAudit(name, result, io),
        onReports: (failure) => printReports(name, failure, io),
      },
      io,
    );
    return 0;
  },
});

async function warnOfUnsyncedAudit(fleet: Fleet, name: string, io: Io): Promise<void> {
  if (await auditAwaitsSync(fleet, name))
    io.err(`warning: ${name} is not audited yet: its setting for that takes effect with the next sync\n`);
}

function print(name: string, result: SentFacts | Error, io: Io): ExitCode {
  const failures = result instanceof Error ? [result.message] : result.failures;
  for (const failure of failures) io.err(`postern: ${failure}\n`);
  if (result instanceof Error) return 1;
  if (failures.length > 0) {
    io.err(`sent the other facts of ${name}\n`);
    return 1;
  }

  const resources = new Set(queriesOf(result.scope).map(({ resource }) => resource));
  if (resources.size === 0) io.out(`the webhooks of ${name} need no snapshot of facts\n`);
  else io.err(`sent facts of ${name}: ${[...resources].join(', ')}\n`);
  return 0;
}

function printAudit(name: string, result: Audit | undefined | Error, io: Io): ExitCode {
  if (result instanceof Error) {
    io.err(`postern: cannot audit ${name}: ${result.message}\n`);
    return 1;
  }
  if (!result) return 0;
  const { revision, objects, findings, gaps } = result;
  io.err(
    `audited ${name} at revision ${revision}: ${plural(objects, 'object')}, ${plural(findings.length, 'finding')}\n`,
  );
  for (const { what, reason } of gaps) io.err(`not audited in ${name}: ${what}: ${oneLine(reason)}\n`);
  return isComplete(gaps) ? 0 : 1;
}

function printReports(name: string, failure: string | undefined, io: Io): ExitCode {
  if (failure === undefined) return 0;
  io.err(`postern: cannot keep the reports of ${name}: ${oneLine(failure)}\n`);
  return 1;
}

/** A probe that failed was still reported, so the sender itself works. */
function printProbe(name: string, result: SentProbe | undefined | Error, io: Io): ExitCode {
  if (result instanceof Error) {
    io.err(`postern: cannot report the probe: ${result.message}\n`);
    return 1;
  }
  const [probed, sender] = [result?.proof.probed, result?.sender];
  if (sender?.failures.probe !== undefined) io.err(`postern: ${sender.failures.probe}\n`);
  if (probed)
    io.err(`probed ${name}: ${probed.kind === 'answered' ? `revision ${probed.report.revision}` : probed.reason}\n`);
  return 0;
}
