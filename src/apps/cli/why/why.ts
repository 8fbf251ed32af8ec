/** `postern why`: what the policies did to one workload. */

import type { ExitCode } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { dns1123Label } from '#engine/kubernetes';
import { WEEK_MS } from '#engine/values';
import { iso, nativePolicies, readClusters } from '#fleet/operations';
import { openProjectStore } from '#fleet/project';
import { type AskedObject, askedObject, eventsOf, relationOf } from '#fleet/report';
import { readViolations, resolveClusterNames } from '#fleet/report/store.ts';
import { durationOf } from '../duration.ts';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { rollupAdvice } from '../report/roll-up.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { notesOnEndedExceptions } from './ended-exceptions.ts';
import { NOTE_ON_DRY_RUNS, notesOnGaps, notesOnSuspensions, reasonsForNothing } from './notes.ts';
import { whyText } from './why-text.ts';

export const why: Verb = defineVerb({
  name: 'why',
  usage: '[flags] <kind>/<name>',
  description: [
    'Prints what the function has recorded about an object and its Pods, the newest first: each denial, warning, patch and',
    "exception, with its time, revision and message. The kind can be one of kubectl's short names. It reads the store, and",
    'needs no access to a cluster. If nothing is recorded, it says what the reason can be.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    namespace: { short: 'n', value: 'name', help: 'the namespace of the object; default `default`' },
    cluster: { value: 'name', many: true, help: 'only this cluster; can be repeated' },
    since: { value: 'time', help: 'how far to go back: 30d, 12h; default 7d' },
    output: { short: 'o', value: 'format', choices: ['text', 'json'], help: 'format of the answer' },
  },
  examples: [
    ['postern why deploy/web -n shop', 'why was my deploy denied?'],
    ['postern why pod/web-5d8f7c9b6d-x2k9z -n shop --cluster prod', 'why was my Pod changed?'],
  ],
  async run(args, io): Promise<ExitCode> {
    // As kubectl does, it also takes `<kind> <name>`.
    const asked = askedObject(args.paths.join('/'));
    const namespaces = namespacesOf(asked, args.text('namespace'));
    const now = io.now();
    const since = now - (durationOf(args, 'since') ?? WEEK_MS);

    const project = await readChosenProject(args);
    const store = await openProjectStore(project, io);
    const names = args.texts('cluster');
    const clusters = await resolveClusterNames(store, names);
    const found = await readViolations(store, {
      names,
      since,
      now,
      isDetailed: true,
      isKept: (record) => relationOf(asked, record) !== 'none',
      onProgress: io.progress,
      onUncached: rollupAdvice(io),
    });

    const anywhere = eventsOf(found, asked).filter(({ time }) => time >= iso(since));
    const events = anywhere.filter(({ namespace }) => namespaces.includes(namespace));
    const search = { asked, clusters, found, elsewhere: anywhere, keepsRecords: project.keepRecords === true };
    const documents = [...(await readClusters(store, clusters.toSorted())).clusters];
    const suspensions = notesOnSuspensions(documents, since, now);
    const isAnyDenied = events.some(({ result, deniedByError }) => result === 'denied' || deniedByError);
    const notes = [
      ...(await notesOnEndedExceptions(project, store, new Map(documents), events)),
      ...(events.length === 0 ? reasonsForNothing({ ...search, suspensions }) : suspensions),
      ...(events.length > 0 && !isAnyDenied ? [NOTE_ON_DRY_RUNS] : []),
      ...notesOnGaps(found, await nativePolicies(store, names, { project, now: io.now })),
    ];

    const [namespace] = namespaces;
    const answer = { kind: asked.kind, name: asked.name, namespace, since: iso(since), clusters, events, notes };
    io.out(args.text('output') === 'json' ? `${JSON.stringify(answer, null, 2)}\n` : whyText(answer, io));
    return 0;
  },
});

/** What the object's records can have as their namespace, the likely one first. Throws `InputError`. */
function namespacesOf(
  { kind, name, builtin }: AskedObject,
  given: string | undefined,
): readonly (string | undefined)[] {
  if (given !== undefined && dns1123Label(given).length > 0)
    throw new InputError(`--namespace: \`${given}\` is not the name of a namespace`);

  // k8s: the request for a Namespace is in that namespace.
  if (kind === 'Namespace') return [undefined, name];
  if (builtin) return [builtin.namespaced ? (given ?? 'default') : undefined];
  return [given ?? 'default', undefined];
}
