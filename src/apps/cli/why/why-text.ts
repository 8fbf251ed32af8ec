/** The answer of `postern why` for a terminal. */
import { type Io, oneLine, paint, wrap } from '#authoring/output';
import type { ObjectEvent } from '#fleet/report';

interface Answer {
  readonly kind: string;
  readonly name: string;
  readonly namespace: string | undefined;
  /** RFC 3339. */
  readonly since: string;
  readonly events: readonly ObjectEvent[];
  readonly notes: readonly string[];
}

const COLOURS = {
  denied: 'red',
  failed: 'red',
  undecided: 'red',
  warned: 'yellow',
  audited: 'cyan',
  excepted: 'cyan',
  patched: 'green',
} as const;

export function whyText({ kind, name, namespace, since, events, notes }: Answer, io: Pick<Io, 'colours'>): string {
  const object = oneLine(`${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`);
  if (events.length === 0) {
    const reasons = notes.map((note) => `- ${wrap(oneLine(note), 96).join('\n  ')}\n`);
    return `Nothing is recorded about ${object} since ${timeText(since)}. That can have these reasons:\n\n${reasons.join('')}`;
  }

  const ending = notes.map((note) => `\n${wrap(oneLine(note)).join('\n')}\n`);
  return [
    `${object} since ${timeText(since)}, newest first:\n`,
    ...events.map((event) => eventText(event, io)),
    ...ending,
  ].join('');
}

function eventText(event: ObjectEvent, io: Pick<Io, 'colours'>): string {
  const { time, firstTime, cluster, revision = 'unknown', result, policy, check, message, count } = event;
  const outcome = event.deniedByError ? 'denied by an error' : result;
  const repeats = count > 1 ? `, ${count} times since ${firstTime.slice(11, 19)}Z` : '';
  const reason = `${policy === '' ? '' : `${policy}: `}${message}${check === undefined ? '' : ` [${check}]`}`;

  const lines = [
    `${timeText(time)}  ${paint(io, COLOURS[result], outcome)} in ${cluster}, revision ${revision}`,
    `${requestText(event)}${repeats}`,
    ...wrap(oneLine(reason), 96),
    ...(event.uncertain ? [`This may be about another object: ${doubtText(event)}.`] : []),
  ];
  return `\n${lines.join('\n  ')}\n`;
}

function doubtText({ name, resource, workload }: ObjectEvent): string {
  if (name !== undefined || workload === undefined) return 'the record fits only by its name';
  return `the record counts all ${resource} of ${workload} together, without their names`;
}

/** `CREATE pods web-5d8f7c9b6d-*`, `CREATE pods of Deployment/web`. */
function requestText({ operation, resource, name, workload }: ObjectEvent): string {
  return `${operation} ${resource} ${name ?? `of ${workload}`}`;
}

function timeText(time: string): string {
  return `${time.slice(0, 19)}Z`;
}
