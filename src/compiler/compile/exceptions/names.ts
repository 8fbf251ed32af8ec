/** What an exception names in `policies` and `mutations`, and the fields that cannot go with a mutation. */
import type { Diagnostic } from '#engine/diagnostics';
import { nearest } from '#engine/kubernetes';
import type { PolicyDocument } from '../policy-document.ts';

type NameField = 'policies' | 'mutations';

/** The names of policies, by the field of an exception. */
export type PolicyNames = Readonly<Record<NameField, readonly string[]>>;

const FIELDS = {
  policies: { kind: 'ValidatingAdmissionPolicy', other: 'mutations' },
  mutations: { kind: 'MutatingAdmissionPolicy', other: 'policies' },
} as const;

/** Why each cannot be exact for a mutation. */
const ONLY_FOR_VALIDATIONS = {
  checks: 'a mutating policy has no checks, and runs as a whole or not at all',
  containers: 'a mutating policy patches the whole object, so it cannot leave out some containers',
  images: 'a mutating policy patches the whole object, so it cannot leave out the containers of some images',
  allow: 'it lists the values that a check may accept, and a mutating policy has no checks',
} as const;

type Spec = Partial<PolicyNames> & { readonly [field in keyof typeof ONLY_FOR_VALIDATIONS]?: unknown };

/** The errors after which an exception cannot be compiled. */
export function namingErrors(document: PolicyDocument, spec: Spec): readonly Diagnostic[] {
  const error = { severity: 'error', code: 'invalid-exception' } as const;
  if (!spec.policies && !spec.mutations) {
    const message = 'an exception needs `spec.policies` or `spec.mutations`';
    const help = 'name ValidatingAdmissionPolicies in `policies`, and MutatingAdmissionPolicies in `mutations`';
    return [{ ...error, message, help, span: document.span(['spec']) }];
  }
  if (!spec.mutations) return [];

  return Object.entries(ONLY_FOR_VALIDATIONS)
    .filter(([field]) => field in spec)
    .map(([field, reason]) => ({
      ...error,
      message: `\`${field}\` cannot go with \`mutations\`: ${reason}`,
      span: document.keySpan(['spec', field]),
      help: spec.policies
        ? `move \`mutations\` to a second exception without \`${field}\``
        : 'choose whole objects with `namespaces`, `objects` or `matchConditions`',
    }));
}

/** A warning for each name that no policy of its kind has. `known` are the policies of the files. */
export function unknownNames(document: PolicyDocument, spec: Spec, known: PolicyNames): readonly Diagnostic[] {
  return (['policies', 'mutations'] as const).flatMap((field) =>
    (spec[field] ?? []).flatMap((name, index): readonly Diagnostic[] => {
      if (known[field].includes(name)) return [];

      const message = `exception \`${document.name}\` names \`${name}\`, which is not a ${FIELDS[field].kind} of these files`;
      const span = document.span(['spec', field, index]);
      return [
        { severity: 'warning', code: 'exception-without-policy', message, span, help: fixFor(name, field, known) },
      ];
    }),
  );
}

function fixFor(name: string, field: NameField, known: PolicyNames): string {
  const { other } = FIELDS[field];
  if (known[other].includes(name)) return `it is a ${FIELDS[other].kind}: move the name to \`${other}\``;

  const near = nearest(name, known[field]);
  return near === undefined ? 'remove the name, or add the policy' : `did you mean \`${near}\`?`;
}
