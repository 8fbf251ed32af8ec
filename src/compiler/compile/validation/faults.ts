/** Collects the faults of a document, each also in the API's words (API server: apimachinery util/validation/field). */
import type { Diagnostic } from '#engine/diagnostics';
import { type FieldPath, fieldText } from '#engine/kubernetes';
import { goQuote } from '#engine/values';
import type { PolicyDocument } from '../policy-document.ts';

export interface Faults {
  required(path: FieldPath, detail?: string): void;
  invalid(path: FieldPath, value: unknown, detail: string): void;
  unsupported(path: FieldPath, value: string, supported: readonly string[]): void;
  tooMany(path: FieldPath, count: number, most: number): void;
  duplicate(path: FieldPath, value: string): void;
  forbidden(path: FieldPath, detail: string): void;
  /**
   * Whether the value at a path, or a value around it, has the wrong type. It is reported already, so other faults are
   * not.
   */
  isMistyped(path: FieldPath): boolean;
  readonly diagnostics: readonly Diagnostic[];
}

/** Help for the required fields that have a few possible values. The API's own text does not name those. */
const CHOICES: ReadonlyMap<string, string> = new Map([
  ['parameterNotFoundAction', 'write `parameterNotFoundAction: Deny`, or `Allow` to skip the policy without its param'],
  ['reinvocationPolicy', 'write `reinvocationPolicy: Never`, or `IfNeeded` to run again after later mutations'],
  ['validationActions', 'write `validationActions: [Deny]`, or `[Warn, Audit]`'],
  ['patchType', 'write `patchType: ApplyConfiguration`, or `JSONPatch`'],
]);

export function faultsOf(document: PolicyDocument): Faults {
  const diagnostics: Diagnostic[] = [];
  const isMistyped = (path: FieldPath): boolean =>
    document.mistyped.some((outer) => outer.every((step, index) => step === path[index]));
  const add = (code: string, path: FieldPath, message: string, upstream: string): void => {
    if (isMistyped(path)) return;
    const field = fieldText(path);
    const help = code === 'required' ? CHOICES.get(lastOf(path)) : undefined;
    diagnostics.push({
      severity: 'error',
      code,
      message,
      upstream: `${field}: ${upstream}`,
      field,
      span: document.span(path),
      ...(help && { help }),
    });
  };
  const suffix = (detail: string): string => (detail === '' ? '' : `: ${detail}`);
  return {
    diagnostics,
    isMistyped,
    required: (path, detail = '') =>
      add('required', path, `\`${lastOf(path)}\` is required${suffix(detail)}`, `Required value${suffix(detail)}`),
    invalid: (path, value, detail) =>
      add(
        'invalid',
        path,
        `\`${lastOf(path)}\` is not valid: ${detail}`,
        `Invalid value: ${valueText(value)}: ${detail}`,
      ),
    unsupported: (path, value, supported) => {
      const list = supported.map(goQuote).join(', ');
      const given = value === '' ? 'an empty value' : `\`${value}\``;
      const message = `${given} is not supported: use one of ${supported.join(', ')}`;
      add('not-supported', path, message, `Unsupported value: ${goQuote(value)}: supported values: ${list}`);
    },
    tooMany: (path, count, most) =>
      add(
        'too-many',
        path,
        `\`${lastOf(path)}\` has ${count} items; at most ${most} are allowed`,
        `Too many: ${count}: must have at most ${most} items`,
      ),
    duplicate: (path, value) =>
      add('duplicate', path, `\`${value}\` is repeated`, `Duplicate value: ${goQuote(value)}`),
    forbidden: (path, detail) =>
      add('forbidden', path, `\`${lastOf(path)}\` must not be set: ${detail}`, `Forbidden: ${detail}`),
  };
}

function lastOf(path: FieldPath): string {
  const last = path.at(-1);
  return typeof last === 'number' ? fieldText(path.slice(-2)) : String(last ?? '');
}

function valueText(value: unknown): string {
  return typeof value === 'string' ? goQuote(value) : JSON.stringify(value);
}
