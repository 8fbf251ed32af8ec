/** The audit annotations of a request (API server: pkg/admission/attributes.go AddAnnotation, plugin/policy/validating). */
import { qualifiedName } from '#engine/kubernetes';
import { cutUtf8, goJsonString } from '#engine/values';
import { AUDIT_VALUE_BYTES } from '../evaluation/budget.ts';

export const VALIDATION_FAILURE = 'validation.policy.admission.k8s.io/validation_failure';

/** The annotations of a request. The first value of a key counts. A key that is not `<prefix>/<name>` is dropped. */
export interface AuditAnnotations {
  add(key: string, value: string): void;
  all(): Readonly<Record<string, string>>;
}

export function createAuditAnnotations(): AuditAnnotations {
  const values = new Map<string, string>();
  return {
    add: (key, value) => {
      if (values.has(key) || key.split('/').length !== 2 || qualifiedName(key).length > 0) return;
      values.set(key, value);
    },
    all: () => Object.fromEntries(values),
  };
}

/** The annotations of one policy for all its bindings and params. The distinct values of a key are joined. */
export interface PolicyAnnotations {
  add(key: string, value: string): void;
  publish(policy: string, into: AuditAnnotations): void;
}

export function policyAnnotations(): PolicyAnnotations {
  const values = new Map<string, Set<string>>();
  return {
    add: (key, value) => {
      const distinct = values.get(key) ?? new Set();
      values.set(key, distinct.add(cutUtf8(value, AUDIT_VALUE_BYTES)));
    },
    publish: (policy, into) => {
      for (const [key, distinct] of values) into.add(`${policy}/${key}`, [...distinct].join(', '));
    },
  };
}

/** A validation that failed, for a binding with the action Audit. */
export interface AuditedFailure {
  readonly message: string;
  readonly policy: string;
  readonly binding: string;
  readonly expressionIndex: number;
  readonly validationActions: readonly string[];
}

/** The value of the annotation `VALIDATION_FAILURE`, as Go's JSON encoder writes it. */
export function failureAnnotation(failures: readonly AuditedFailure[]): string {
  const written = failures.map(({ message, policy, binding, expressionIndex, validationActions }) => {
    const actions = validationActions.map(goJsonString).join(',');
    return (
      `{"message":${goJsonString(message)},"policy":${goJsonString(policy)},"binding":${goJsonString(binding)},` +
      `"expressionIndex":${expressionIndex},"validationActions":[${actions}]}`
    );
  });
  return `[${written.join(',')}]`;
}
