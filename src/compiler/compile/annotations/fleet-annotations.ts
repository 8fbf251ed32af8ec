/** The annotations that say where a document applies in a fleet. A misplaced or misspelt one is an error: it would do nothing. */
import type { Diagnostic } from '#engine/diagnostics';
import { type FieldPath, nearest, parseSelectorText, qualifiedName } from '#engine/kubernetes';
import { CLUSTERS_ANNOTATION } from '#engine/policy';
import { isObject, type Json, stringAt, valueAt } from '#engine/values';
import type { PolicyDocument } from '../policy-document.ts';
import { HELP_FIELDS } from './help.ts';

const PREFIX = 'postern/';
const NATIVE_ANNOTATION = 'postern/native';

/** What is wrong with the annotation on a document of a kind, if anything. */
const FAULTS: Readonly<Record<string, (value: string, kind: string) => string | undefined>> = {
  [CLUSTERS_ANNOTATION]: (value, kind) => {
    if (/AdmissionPolicy$|^(?:CustomResourceDefinition|Attestor|TrustedRoot)$/.test(kind))
      return 'belongs on a binding, a param or an exception';
    const selector = parseSelectorText(value);
    return 'error' in selector ? `must be a label selector: ${selector.error}` : undefined;
  },
  [NATIVE_ANNOTATION]: (value, kind) => {
    if (!kind.endsWith('AdmissionPolicy')) return 'belongs on a policy';
    return value === 'true' || value === 'false' ? undefined : 'must be "true" or "false", in quotes';
  },
};
const DECISIVE = Object.keys(FAULTS).map((key) => key.slice(PREFIX.length));

/** The names of the annotations that change no verdict. */
const DESCRIPTIVE =
  'category changes check-controls controls denied digest fetched help-contact help-url instead into kubernetes original-engine original-kind original-name original-rule severity standards'.split(
    ' ',
  );

/** Whether a policy is marked to run in the API servers too. */
export function wantsNativeCopy({ object }: PolicyDocument): boolean {
  return stringAt(object, 'metadata', 'annotations', NATIVE_ANNOTATION) === 'true';
}

/** The mistakes in the annotations of a document, and postern's annotations in other places. */
export function annotationErrors(document: PolicyDocument): readonly Diagnostic[] {
  return keysBelow(document.object, []).flatMap((path): readonly Diagnostic[] => {
    const key = String(path.at(-1));
    const isAnnotation = path.length === 3 && path[0] === 'metadata' && path[1] === 'annotations';
    const fault = isAnnotation ? faultOf(document, key) : misplaced(key, path);
    if (fault !== undefined) {
      const message = `the annotation \`${key}\` ${fault}`;
      return [{ severity: 'error', code: 'invalid-annotation', message, span: document.keySpan(path) }];
    }
    const name = path[0] === 'metadata' ? afterPrefix(key) : undefined;
    if (name === undefined) return [];
    const names = [...DECISIVE, ...DESCRIPTIVE];
    if (isAnnotation && key === `${PREFIX}${name}` && names.includes(name)) return [];

    const near = nearest(name, names);
    const known = near === undefined ? Object.keys(FAULTS).join('` or `') : `${PREFIX}${near}`;
    const [message, help] = [`postern ignores \`${key}\` here`, `did you mean the annotation \`${known}\`?`];
    return [{ severity: 'warning', code: 'unknown-annotation', message, help, span: document.keySpan(path) }];
  });
}

function faultOf({ object, kind, keySpan }: PolicyDocument, key: string): string | undefined {
  const annotations = valueAt(object, 'metadata', 'annotations');
  const [, help] = Object.entries(HELP_FIELDS).find(([field]) => key === `${PREFIX}help-${field}`) ?? [];
  if (help && kind !== 'ValidatingAdmissionPolicy') return 'belongs on a ValidatingAdmissionPolicy';
  if (help) return help.form.test(stringAt(annotations, key)) ? undefined : `must be ${help.expected}`;
  const meant =
    meantBy(key) ?? (key === 'clusters' && stringAt(annotations, key).includes('=') ? CLUSTERS_ANNOTATION : undefined);
  if (meant === key) return FAULTS[key]?.(stringAt(annotations, key), kind);
  if (meant !== undefined) return `is unknown; did you mean \`${meant}\`?`;
  if (valueAt(annotations, CLUSTERS_ANNOTATION) === undefined) return undefined;
  const { source, end } = keySpan(['metadata', 'annotations', key]);
  const isRest = /^\s*[,}]/.test(source.text.slice(end)) || qualifiedName(key.toLowerCase()).length > 0;
  return isRest
    ? `looks like the rest of \`${CLUSTERS_ANNOTATION}\`, which YAML ends at a comma: put the selector in quotes`
    : undefined;
}

/** Outside of `metadata`, a key like `postern-clusters` can be the data of a param. */
function misplaced(key: string, path: FieldPath): string | undefined {
  const meant = path[0] === 'metadata' || key.includes('/') ? meantBy(key) : undefined;
  return meant && `has no effect here: write \`${meant}\` under \`metadata.annotations\``;
}

/** The annotation of `FAULTS` that a key is, or resembles. */
function meantBy(key: string): string | undefined {
  const name = afterPrefix(key);
  if (name === undefined) return nearest(key, Object.keys(FAULTS), 1);
  const near = nearest(name, DECISIVE) ?? DECISIVE.find((one) => name.toLowerCase().startsWith(one.replace(/s$/, '')));
  return near && `${PREFIX}${near}`;
}

/** What follows `postern/`, or a slip for it: `Postern/`, `postren/`, `policy.postern.dev/`, `postern.`. */
function afterPrefix(key: string): string | undefined {
  const own = key.replace(/^.*[./](?=postern[./])/, '');
  const [, prefix = '', name] = /^\s*([a-z]+)(?:[.\w]*\/|[-._:\\ ])\s*(.+)$/i.exec(own) ?? [];
  return nearest(prefix, ['postern'], 1) && name;
}

/** Deep enough for the `matchLabels` of a binding. */
const MAX_DEPTH = 5;

function keysBelow(value: Json, path: FieldPath): readonly FieldPath[] {
  if (!isObject(value) || path.length === MAX_DEPTH) return [];
  return Object.entries(value).flatMap(([key, inner]) => [[...path, key], ...keysBelow(inner, [...path, key])]);
}
