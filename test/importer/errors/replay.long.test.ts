/** Replays what the running engines have answered for table.ts. `npm run compare:kyverno` records that anew. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { manifestOf } from '#compiler/manifest';
import { policyDocumentsOf } from '#importer/native.ts';
import { translate } from '#importer/translate.ts';
import { forTrial } from '#importer/trial.ts';
import { engineOf, normalised } from '../imported-engine.ts';
import { planImport } from '../planned-steps.ts';
import { describeAnswer, podsFor, recordingOf, rowsOf, storedObjects } from './table.ts';

const manifestsOf = (objects) => objects.flatMap((object) => manifestOf(object).documents);

function answersOf(engine, namespace, isPresent) {
  return podsFor(namespace, isPresent).map((pod) => {
    const situation = { object: normalised(pod), params: storedObjects(isPresent) };
    const { verdict, object = pod } = engine('mutate', situation);
    const { allowed, warnings = [] } = engine('validate', situation).verdict;
    // Unlike Kyverno, postern tells a user who passes by an Exception.
    const isWarned = warnings.some((warning) => !warning.includes('2099'));
    return describeAnswer({ isAllowed: verdict.allowed && allowed, isWarned, object });
  });
}

/** How many rows have the step `keep`: those without a translation, those that differ, and those that only could. */
const KEPT = {
  Kyverno: { leftOut: 12, differing: 84, equal: 49 },
  Gatekeeper: { leftOut: 0, differing: 0, equal: 0 },
};

describe.each(['Kyverno', 'Gatekeeper'])('%s', (engineName) => {
  const readRecording = () => JSON.parse(gunzipSync(readFileSync(recordingOf(engineName))).toString());
  const rows = rowsOf(engineName);

  it('each row is equal or is kept, and neither a trial nor an audit denies more', () => {
    const recording = readRecording();
    expect(recording.map(({ title }) => title)).toEqual(rows.map(({ title }) => title));

    const faults = [];
    const kept = { leftOut: 0, differing: 0, equal: 0 };
    for (const [index, { title, stored, present, absent }] of recording.entries()) {
      const { name } = rows[index];
      const { entries, steps } = planImport(stored, { excludedNamespaces: [] });
      if (entries.every(({ policies }) => policies.length === 0)) {
        expect(steps.filter(({ action }) => action !== 'keep')).toEqual([]);
        kept.leftOut++;
        continue;
      }

      const engine = engineOf(entries);
      // A warning of an ignored error is not a verdict, so a note is enough.
      const isNoted = entries.some(({ notes }) => notes.join().includes('only Kyverno warns'));
      const theirs = [...present, ...absent.map((answer) => (isNoted ? answer.replace(' warned', '') : answer))];
      const ours = [...answersOf(engine, name, true), ...answersOf(engine, name, false)];
      const fault = (text) => faults.push(`${title}: ${text}: ${theirs} | ${ours}`);

      const [difference] = entries.flatMap(({ differences = [] }) => differences);
      const isKept = steps.some(({ action, reason }) => action === 'keep' && reason === difference?.text);
      const isEqual = String(ours) === String(theirs);
      if (isKept) kept[isEqual ? 'equal' : 'differing']++;
      else if (!isEqual) fault('it differs');

      const deniesMore = ours.some((answer, pod) => answer === 'denied' && theirs[pod] !== 'denied');
      if (/(?:audit|warn|dryrun)$/i.test(title) && deniesMore) fault('an audit denies');
      const mayDeny = ours.includes('denied') && !/Ignore|mutat/.test(title);
      if (mayDeny && answersOf(engineOf(entries.map(forTrial)), name, false).includes('denied'))
        fault('a trial denies');
    }

    expect(faults.join('\n')).toBe('');
    expect(kept).toEqual(KEPT[engineName]);
  });

  it('a stored policy imports as its file does', () => {
    // The key of an attestor is new in each run.
    const imported = (objects) =>
      translate(manifestsOf(objects), true, 0).map(({ policies, refusal }) => [
        refusal?.message,
        policies.flatMap(policyDocumentsOf).filter(({ kind }) => kind !== 'Attestor'),
      ]);

    for (const [index, { title, stored }] of readRecording().entries())
      if (/, (?:field|object), [\w ]+, Fail(?:, (?:Deny|Enforce|deny))?$/.test(title))
        expect(imported(stored), title).toEqual(imported(rows[index].documents));
  });
});
