/** Reads Kyverno's reports a page at a time, and keeps only the verdict and the time of each result. */

import { listInPages } from '#authoring/check';
import type { ClusterLister, DiscoveredResource } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { groupResourceText, parseApiVersion } from '#engine/kubernetes';
import { cutUtf8, type JsonObject, objectAt, objectsAt, orNew, stringAt, valueAt } from '#engine/values';
import type { Original } from '../originals/original.ts';
import type { GroupKind, ReportedResult } from './reported.ts';

export interface KyvernoResults {
  /** The results of each object, by its uid. */
  readonly objects: ReadonlyMap<string, ObjectResults>;
  /** The kinds of the violators of each rule that has a result, by the rule's index. */
  readonly violatorKinds: ReadonlyMap<number, ReadonlyMap<string, GroupKind>>;
}

interface ObjectResults {
  /** By the index of the rule. */
  readonly byRule: (TimedResult | undefined)[];
  /** The time of its newest result, of any rule. */
  latest: number;
  /** Its report has fewer results than its summary counts. */
  isCut: boolean;
}

interface TimedResult extends ReportedResult {
  /** Milliseconds since the epoch. */
  readonly time: number;
}

/** Kyverno writes the first two by default, and the others with `--openreportsEnabled`. */
const REPORT_RESOURCES = [
  'policyreports.wgpolicyk8s.io',
  'clusterpolicyreports.wgpolicyk8s.io',
  'reports.openreports.io',
  'clusterreports.openreports.io',
];

/** `warn` is a failure of a policy with `policies.kyverno.io/scored: "false"`. */
const VERDICTS: ReadonlyMap<string, ReportedResult['verdict']> = new Map([
  ['fail', 'violation'],
  ['warn', 'violation'],
  ['error', 'error'],
  ['pass', 'pass'],
  ['skip', 'none'],
]);

/** Kyverno cuts the names of the rules that autogen makes to this length. */
const MAX_RULE_NAME = 63;
const MAX_MESSAGE_BYTES = 200;

/** Reads the results for `rules`. Of two for one rule and object, the newer counts. Throws `InputError`. */
export async function readKyvernoResults(
  reader: ClusterLister,
  served: readonly DiscoveredResource[],
  rules: readonly Original[],
): Promise<KyvernoResults> {
  const indexOf = ruleFinder(rules);
  const objects = new Map<string, ObjectResults>();
  const violatorKinds = new Map<number, Map<string, GroupKind>>();
  // Many objects have the same result. To save memory, each distinct result is stored once.
  const shared = new Map<string, TimedResult>();

  /** Records a result for the object `subject`. A result of any other rule only moves the time of its last scan. */
  const add = (result: JsonObject, subject: JsonObject, isCut: boolean): void => {
    const time = Number(valueAt(result, 'timestamp', 'seconds') ?? 0) * 1_000;
    const ofObject = resultsOf(objects, stringAt(subject, 'uid'));
    ofObject.latest = Math.max(ofObject.latest, time);
    ofObject.isCut ||= isCut;

    const index = indexOf(result);
    if (index === undefined || (ofObject.byRule[index]?.time ?? -1) > time) return;

    const verdict = VERDICTS.get(stringAt(result, 'result')) ?? 'error';
    const message = verdict === 'violation' ? cutUtf8(stringAt(result, 'message'), MAX_MESSAGE_BYTES) : '';
    // Clone what is kept: V8 may hold a string as a slice of the whole page.
    ofObject.byRule[index] = orNew(shared, [time, verdict, message].join(), () =>
      structuredClone({ time, verdict, message }),
    );

    const kinds = violatorKinds.get(index) ?? new Map<string, GroupKind>();
    violatorKinds.set(index, kinds);
    if (verdict !== 'violation') return;
    const [apiVersion, kind] = [stringAt(subject, 'apiVersion'), stringAt(subject, 'kind')];
    orNew(kinds, [apiVersion, kind].join(), () =>
      structuredClone({ group: parseApiVersion(apiVersion)?.group ?? '', kind }),
    );
  };

  for (const resource of served.filter((candidate) => REPORT_RESOURCES.includes(groupResourceText(candidate)))) {
    for await (const report of listInPages(reader, resource)) {
      if (report instanceof InputError) throw report;

      const results = objectsAt(report, 'results');
      const counted = Object.values(objectAt(report, 'summary') ?? {}).reduce<number>(
        (sum, count) => sum + Number(count),
        0,
      );
      // Since Kyverno 1.11 a report is about one object, its `scope`. Before, each result named its objects.
      const scope = objectAt(report, 'scope');
      for (const result of results.filter(isOfKyverno))
        for (const subject of scope ? [scope] : objectsAt(result, 'resources'))
          add(result, subject, counted > results.length);
    }
  }
  return { objects, violatorKinds };
}

/** Returns the record of an object, which it creates if there is none. */
function resultsOf(objects: Map<string, ObjectResults>, uid: string): ObjectResults {
  const known = objects.get(uid);
  if (known) return known;

  const added = { byRule: [], latest: 0, isCut: false };
  objects.set(structuredClone(uid), added);
  return added;
}

/** Other tools write the same kinds of report, and postern is one of them. */
function isOfKyverno(result: JsonObject): boolean {
  return /^kyverno/i.test(stringAt(result, 'source'));
}

/**
 * Creates the function that finds the index of a result's rule. The rules that autogen has made count as their origin.
 */
function ruleFinder(rules: readonly Original[]): (result: JsonObject) => number | undefined {
  const ruleKey = (source: string, policy: string, rule: string): string =>
    source === 'kyverno' ? `${source} ${policy} ${rule}` : `${source} ${policy}`;

  const indexes = new Map<string, number>();
  // The empty prefix comes last, so that a rule which is really named `autogen-…` wins.
  for (const prefix of ['autogen-', 'autogen-cronjob-', '']) {
    rules.forEach(({ kind, name, rule }, index) => {
      // Kyverno's CEL policies have no rules, and their results have a source such as `KyvernoValidatingPolicy`.
      const source = rule === undefined ? `kyverno${kind.replace(/^Namespaced/, '').toLowerCase()}` : 'kyverno';
      indexes.set(ruleKey(source, name, prefix ? `${prefix}${rule}`.slice(0, MAX_RULE_NAME) : (rule ?? '')), index);
    });
  }

  return (result) =>
    indexes.get(
      ruleKey(stringAt(result, 'source').toLowerCase(), stringAt(result, 'policy'), stringAt(result, 'rule')),
    );
}
