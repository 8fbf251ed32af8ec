/**
 * Words a policy's error for the log and the records, without quoting the object under review (`review-subject.ts`).
 *
 * An error's whole text, its `detail`, can have values of the object, and so secrets. The engine's `message` is only
 * its beginning. To that, this adds only what is known to be safe: fixed phrases (`ERROR_KINDS`), and the path of the
 * error with each word masked that the policy's own expressions do not have.
 */
import { allPolicies, type CompiledPolicies, type Decision, keepingNote } from '#engine/policy';
import { memo } from '#engine/values';
import { PATCH_CAUSE } from '#runtime/admission/patch-cause.ts';

/** Gives the words in the expressions of a policy. */
export type PolicyWords = (policy: string) => ReadonlySet<string>;

/** Matches the kinds of errors, in the API server's words. A match is logged, so no pattern may match a value. */
const ERROR_KINDS = new RegExp(
  [
    PATCH_CAUSE.source,
    // JSON patches.
    'Unable to (?:access invalid index|remove nonexistent key)|not a proper array index|Unexpected kind',
    // Apply configurations.
    'field not declared in schema|duplicate entries|omits (?:all )?key fields?|expected (?:string|numeric|boolean|list|map)',
    // The patched object.
    'unknown field|cannot unmarshal (?:string|number|bool|array|object)|illegal base64 data',
    // Expressions.
    'quantities must match|unable to parse quantity|error parsing regexp|Illegal regex|URL parse error|parse error',
    'invalid RFC 3339 timestamp|optional\\.none\\(\\) dereference|(?:integer|duration|timestamp) overflow|modulus by zero',
  ].join('|'),
  'g',
);

/** A JSON Pointer, a path like `.spec.replicas`, the field of a decoding error, or a missing key. */
const ERROR_PATH = /(?:: ["']?(?=\/)|:\s+(?=\.)|unknown field "|struct field \w*|no such key: )([^\s:'"]{1,200})/;
/** Matches each segment of such a path. */
const PATH_SEGMENT = /[^/.[\]=,]+/g;

/** Matches an expression of over 600 characters, to shorten it. The log cuts a text's end, which would be the cause. */
const LONG_EXPRESSION = /^(\[?expression '.{600}).+(' resulted in error)/s;

/**
 * Returns a decision's message for the log. For an error it appends the kinds of error and the masked path that its
 * `detail` has. The message of any other decision stays as it is.
 */
export function messageWithCause({ policy, message, detail }: Decision, wordsOf: PolicyWords | undefined): string {
  return keepingNote(message, (beginning) => {
    const shortened = beginning.replace(LONG_EXPRESSION, '$1…$2');
    if (detail === undefined) return shortened;

    // The expression can look like an error too, and ends where its error begins.
    const error = detail.slice(Math.max(0, beginning.indexOf("' resulted in error")));
    const kinds = new Set(detail.slice(beginning.length).match(ERROR_KINDS));
    const path = maskedPath(error, wordsOf?.(policy));
    return [shortened, ...kinds, ...(path === undefined ? [] : [path])].join(': ');
  });
}

/**
 * Returns the path that an error names, with `*` for each word that the policy does not have: `/metadata/labels/*` for
 * a label whose key came from the object. `undefined` if there is no path, or no word would be left.
 */
function maskedPath(error: string, words: ReadonlySet<string> | undefined): string | undefined {
  const masked = ERROR_PATH.exec(error)?.[1]?.replace(PATH_SEGMENT, (word) => (words?.has(word) ? word : '*'));
  return masked !== undefined && /\w/.test(masked) ? masked : undefined;
}

/** Returns a function that gives the words in a policy's expressions, by its name. Each is read on first use. */
export function policyWords({ validating, mutating }: CompiledPolicies): PolicyWords {
  const cache = memo<ReadonlySet<string>>(validating.length + mutating.length);

  const read = (name: string): ReadonlySet<string> => {
    const parts = allPolicies({ validating, mutating })
      .filter((policy) => policy.name === name)
      .flatMap((policy) => [
        ...policy.matchConditions,
        ...policy.variables,
        ...('mutations' in policy ? policy.mutations : policy.validations),
      ]);
    return new Set(parts.flatMap(({ expression }) => expression?.source.match(/[\w~-]+/g) ?? []));
  };
  return (name) => cache(name, () => read(name));
}
