/** Compares postern's result for each object with the old engine's, and counts the outcomes for one rule. */

import { cutUtf8, orNew } from '#engine/values';
import type { Original } from '../originals/original.ts';
import type { OwnResult } from './own-results.ts';
import type { ReportedResult, StoredObject } from './reported.ts';

/** `-o json` prints this and the types in it as they are. Users' scripts rely on their fields and values. */
export interface RuleComparison extends Original {
  readonly isMutating: boolean;
  /** The policies of postern that name the rule as their original. */
  readonly policies: readonly string[];
  readonly result: 'equal' | 'differs' | 'not compared';
  /** How many objects both have judged, with the same verdict. */
  readonly equal: number;
  /** How many of those violate the rule. */
  readonly violators: number;
  readonly differences: readonly ResultDifference[];
  /** Why the rule, or a part of the objects, cannot be compared. */
  readonly causes: readonly Cause[];
}

interface ObjectName {
  readonly group: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

export interface ResultDifference {
  readonly object: ObjectName;
  /** Who finds a violation, or for a mutation, has something to change. */
  readonly foundBy: 'postern' | Original['engine'];
  readonly message: string;
}

interface Cause {
  readonly cause: string;
  /** How many objects it concerns. 0 if it is about the whole rule. */
  readonly count: number;
  /** The first of them. */
  readonly objects: readonly ObjectName[];
}

const MAX_EXAMPLES = 20;
const MAX_MESSAGE_BYTES = 200;

/** Counts each object as equal, as a difference, or as a doubt, which is an object that proves nothing either way. */
export class Tally {
  readonly #original: Original;
  readonly #differences: ResultDifference[] = [];
  readonly #causes = new Map<string, { count: number; objects: ObjectName[] }>();
  #equal = 0;
  #violators = 0;

  constructor(original: Original) {
    this.#original = original;
  }

  /** Notes why the rule cannot be proved equal, for one object or as a whole. */
  doubt(cause: string, stored?: StoredObject): void {
    const known = orNew(this.#causes, cause, () => ({ count: 0, objects: [] }));
    if (!stored) return;
    known.count++;
    if (known.objects.length < MAX_EXAMPLES) known.objects.push(nameOf(stored));
  }

  /**
   * Compares the two results for an object. `own` is absent if postern's policy does not match the object. With
   * `excuse`, a difference is only a doubt.
   */
  addValidation(stored: StoredObject, own: OwnResult | undefined, theirs: ReportedResult, excuse?: string): void {
    const { engine } = this.#original;
    const isViolation = own?.verdict === 'violation';
    if (theirs.verdict === 'exempt') {
      if (isViolation) this.#differ(stored, 'postern', `the configuration of ${engine} exempts it: ${own.message}`);
      return;
    }
    if (!own && theirs.verdict === 'none') return;

    if (own?.verdict === 'undecided') this.doubt(`postern cannot decide: ${own.message}`, stored);
    else if (theirs.doubt !== undefined) this.doubt(theirs.doubt, stored);
    else if (theirs.verdict === 'error') {
      // A scan can fail where admission does not, for example because it lacks a right.
      if (isViolation || own?.verdict === 'ignored') this.#agree(isViolation);
      else this.doubt(`${engine} reports an error for them, and postern no violation`, stored);
    } else if (!own && theirs.verdict === 'pass')
      this.doubt(`${engine} has judged them, and postern's policy does not match them`, stored);
    else if (isViolation === (theirs.verdict === 'violation')) {
      if (!theirs.isUnjudged) this.#agree(isViolation);
    } else if (excuse !== undefined) this.doubt(excuse, stored);
    else if (isViolation) this.#differ(stored, 'postern', own.message);
    else this.#differ(stored, engine, own ? theirs.message : `postern does not match it: ${theirs.message}`);
  }

  /**
   * Counts an object that the original has seen, and that postern's policy matches. They agree if postern would change
   * nothing.
   */
  addMutation(stored: StoredObject, { verdict, message }: OwnResult): void {
    if (verdict === 'undecided') this.doubt(`postern cannot decide: ${message}`, stored);
    else if (verdict === 'repeats')
      this.doubt('it changes an object again each time it runs, so a stored object shows nothing', stored);
    else if (verdict === 'changes' || verdict === 'violation') this.#differ(stored, 'postern', message);
    else this.#agree(false);
  }

  /**
   * Sums up. One difference makes the rule `differs`, and otherwise one doubt makes it `not compared`. `withoutObjects`
   * is the cause for a rule that no object has put to the test.
   */
  result(withoutObjects: string): Pick<RuleComparison, 'result' | 'equal' | 'violators' | 'differences' | 'causes'> {
    const isUntested = this.#equal + this.#differences.length + this.#causes.size === 0;
    if (isUntested) this.doubt(withoutObjects);

    const causes = [...this.#causes].map(([cause, known]) => ({ cause, ...known }));
    const resultIfNoDifference = causes.length > 0 ? 'not compared' : 'equal';
    const result = this.#differences.length > 0 ? 'differs' : resultIfNoDifference;
    return { result, equal: this.#equal, violators: this.#violators, differences: this.#differences, causes };
  }

  #agree(isViolation: boolean): void {
    this.#equal++;
    if (isViolation) this.#violators++;
  }

  #differ(stored: StoredObject, foundBy: ResultDifference['foundBy'], message = ''): void {
    this.#differences.push({
      object: nameOf(stored),
      foundBy,
      message: structuredClone(cutUtf8(message, MAX_MESSAGE_BYTES)),
    });
  }
}

/** Returns an object's name as a clone, because V8 may hold a string as a slice of the whole page. */
function nameOf({ group, kind, namespace, name }: StoredObject): ObjectName {
  return structuredClone({ group, kind, namespace, name });
}
