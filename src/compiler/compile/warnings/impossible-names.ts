/** Kinds, names and namespaces that no request can have. An exception or a binding with one does not do what it says. */
import type { Diagnostic } from '#engine/diagnostics';
import { type FieldPath, NAMESPACE_NAME, nearest } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { type Json, objectAt, objectsAt, stringAt, stringsAt } from '#engine/values';
import { ofException } from '../exceptions/impossible-exception-names.ts';
import type { PolicyDocument } from '../policy-document.ts';
import { findNameFaults, type NameFault } from './name-faults.ts';

/** `customKinds` are those of the CustomResourceDefinitions at hand. */
export function impossibleNames(
  document: PolicyDocument,
  policies: Pick<CompiledPolicies, 'validating' | 'mutating'>,
  customKinds: readonly string[],
): readonly Diagnostic[] {
  const spec = objectAt(document.object, 'spec');
  const isException = document.kind === 'Exception' && document.apiVersion.startsWith('postern.dev/');
  const faults = isException
    ? ofException(spec, policies, customKinds)
    : /AdmissionPolicy(?:Binding)?$/.test(document.kind)
      ? ['matchConstraints', 'matchResources'].flatMap((field) => ofSelector(spec, field))
      : [];
  return faults.map(([path, message, help]) => ({
    severity: 'warning',
    code: 'impossible-name',
    message,
    help,
    span: document.span(['spec', ...path]),
  }));
}

function ofSelector(spec: Json | undefined, field: string): readonly NameFault[] {
  const path = [field, 'namespaceSelector'];
  const selector = objectAt(spec, ...path);
  const requirement = (key: string, values: readonly string[], ...place: FieldPath): readonly NameFault[] => {
    if (key === NAMESPACE_NAME) return values.flatMap((name) => findNameFaults('namespace', name, [...path, ...place]));
    return key === 'metadata.name' || nearest(key, [NAMESPACE_NAME], 2)
      ? [
          [
            [...path, ...place],
            `Kubernetes gives no namespace the label \`${key}\``,
            `did you mean \`${NAMESPACE_NAME}\`?`,
          ],
        ]
      : [];
  };
  return [
    ...Object.entries(objectAt(selector, 'matchLabels') ?? {}).flatMap(([key, value]) =>
      requirement(key, [String(value)], 'matchLabels', key),
    ),
    ...objectsAt(selector, 'matchExpressions').flatMap((one, index) =>
      requirement(stringAt(one, 'key'), stringsAt(one, 'values'), 'matchExpressions', index),
    ),
  ];
}
