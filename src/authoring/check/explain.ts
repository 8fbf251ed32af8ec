/** `postern check --explain`: prints for each object the answer, and then how the policies came to it. */

import { type ExitCode, type Io, paint, plainStory, traceLines } from '#authoring/output';
import { diffAsYaml, formatChange } from '#authoring/output/object-changes.ts';
import { type Admission, explainerOf, notingOtherClusters, storyOf } from '#authoring/simulate';
import type { Application } from '#compiler/explain';
import { InputError } from '#engine/diagnostics';
import { assumptionNote } from './judge/assumed-namespace.ts';
import type { JudgedRequest } from './judge/context.ts';
import { type JudgePolicies, judgeFor, judgeWithRequests, setupFor } from './judge/judge.ts';
import { notingUnknownLabels } from './judge/unknown-labels.ts';
import { compareReplay, comparisonLines, type Replay } from './replay.ts';
import { createErrorNote } from './reports/error-note.ts';
import { answerLines } from './reports/explained-answer.ts';
import { json, patchFields, skippedRow } from './reports/reports.ts';
import { exitCodeFor, isSkipped, type ObjectResult, type ResultStatus, reportCopy, resultStatus } from './results.ts';
import { believingRealPods } from './stored/real-pods.ts';
import type { Targets } from './targets.ts';

/**
 * What the policies did with one request. There is one for the object, one for each object that a controller would
 * create, and possibly one for a restart.
 */
interface Story {
  /** The kind of the object that a controller would create, such as `Pod`. `undefined` for the object itself. */
  readonly dependent: string | undefined;
  readonly isRestart: true | undefined;
  readonly applications: readonly Application[];
  /** Absent if the request is undecided. */
  readonly admission: Admission | undefined;
}

interface ExplainOptions {
  readonly format: string;
  /** Policies without an objection show their expressions too. */
  readonly isWhole: boolean;
  /**
   * Set with `--decision`. Only the object of that line of the decision log is explained, and compared with the line.
   */
  readonly replay?: Replay | undefined;
}

/** Judges each object, and prints what each policy did with it. Rejects with `InputError`. */
export async function explainObjects(
  targets: Targets,
  policies: JudgePolicies,
  { format, isWhole, replay }: ExplainOptions,
  io: Io,
): Promise<ExitCode> {
  if (format !== 'text' && format !== 'json') throw new InputError('--explain writes text or json');

  const engine = explainerOf(policies.compiled);
  const judge = judgeFor(await setupFor(targets, policies), io.err, { engine, findsExcepted: true });
  const tell = ({ answer, dependent, isRestart, unknownNamespace }: JudgedRequest): Story => {
    const admission = answer.kind === 'undecided' ? undefined : answer;
    const story = admission ? notingOtherClusters(storyOf(engine, admission), policies.documents ?? []) : [];
    const applications = notingUnknownLabels(story, unknownNamespace);
    return { dependent, isRestart, admission, applications };
  };

  const correctByRealPods = believingRealPods();
  const rows: object[] = [];
  const statuses = new Set<ResultStatus>();
  const assumptions = assumptionNote(io);
  const errors = createErrorNote(policies, io);

  for await (const subject of replay ? [replay.subject] : targets.subjects()) {
    const { result: simulated, requests } = await judgeWithRequests(judge, subject);
    const result = correctByRealPods(subject, simulated);

    // If the cluster's real Pods have refuted a finding, drop the story of the simulated Pod. The real Pods are
    // explained as objects of their own.
    const isRefuted = result !== simulated;
    const stories = requests.filter(({ dependent }) => !(isRefuted && dependent === 'Pod')).map(tell);

    const comparison = replay && compareReplay(replay, stories);
    if (format === 'json') {
      rows.push({ ...comparison, ...explanationRow(reportCopy(result, policies), stories) });
    } else {
      if (comparison) io.out(`${comparisonLines(comparison).join('\n')}\n`);
      const isFirstObject = statuses.size === 0;
      io.out(`${isFirstObject ? '' : '\n\n'}${explanationLines(result, stories, isWhole, io).join('\n')}\n`);
    }

    statuses.add(resultStatus(result));
    assumptions.add(result);
    errors.add(result);
  }
  assumptions.end();
  errors.end();

  if (statuses.size === 0) throw new InputError('found no Kubernetes object to check');
  if (format === 'json') io.out(json(rows));
  return exitCodeFor(statuses);
}

function explanationLines(
  result: ObjectResult,
  stories: readonly Story[],
  isWhole: boolean,
  io: Io,
): readonly string[] {
  const traces = stories.flatMap(({ dependent, isRestart, applications, admission }) => {
    const lines = [...traceLines(applications, isWhole, io), ...(admission ? changeLines(admission, io) : [])];
    if (lines.length === 0) return [];

    const headings: string[] = [];
    if (isRestart) headings.push('', paint(io, 'bold', '── A restart ──'));
    if (dependent) headings.push('', paint(io, 'bold', `── The ${dependent}s that it would create ──`));
    return [...headings, ...lines];
  });
  return [...answerLines(result, stories, io), ...traces];
}

/**
 * Formats all that the mutations changed. It does so for a denied object too, because the validations have seen these
 * changes.
 */
function changeLines({ original, mutated }: Admission, io: Io): readonly string[] {
  if (!original || !mutated?.object || mutated.patch.length === 0) return [];

  const lines = diffAsYaml(original, mutated.object).map((line) => `  ${formatChange(line, io)}`);
  return ['', paint(io, 'bold', 'All changes:'), ...lines];
}

/** Builds an object's item in the JSON output. */
function explanationRow(result: ObjectResult, stories: readonly Story[]): object {
  return {
    ...(isSkipped(result)
      ? skippedRow(result)
      : {
          object: result.name,
          result: result.result,
          excepted: result.excepted,
          notes: result.notes,
          ...patchFields(result),
        }),
    stories: stories.map(({ dependent, isRestart, applications }) => ({
      dependent,
      isRestart,
      policies: applications.map(plainStory),
    })),
  };
}
