/** Expressions that end otherwise in a newer Kubernetes, and what to write so that all versions agree. */
import { checkExpression, parse, types } from '#engine/cel';
import { type Diagnostic, spanAt } from '#engine/diagnostics';
import { exactVersion, fieldText, linkNative, minorOf } from '#engine/kubernetes';
import { builtinNative } from '#engine/kubernetes/types/author.ts';
import { environment, type VariableDeclaration } from '../expressions/compile-expression.ts';
import { offsetToRange } from '../expressions/place.ts';
import type { WrittenExpression } from '../expressions/policy-expressions.ts';
import { listWrittenExpressions } from '../expressions/written-expressions.ts';
import { customResource, isDefinition } from '../kinds/custom-resources.ts';
import { matchedKinds } from '../kinds/matched-kinds.ts';
import { servedResources } from '../kinds/mutated-kinds.ts';
import { objectTypes } from '../kinds/object-types.ts';
import { isPolicyDocument, type PolicyDocument } from '../policy-document.ts';
import { specOf } from '../spec.ts';
import { FINDERS_1_37 } from '../upgrade/changes-1.37.ts';
import { FINDERS_1_38 } from '../upgrade/changes-1.38.ts';
import type { Subject, UpgradeFinding } from '../upgrade/finder.ts';
import { OLDER_FINDERS } from '../upgrade/older-changes.ts';
import type { KindTypes } from './type-warnings.ts';

const FINDERS = [
  ...OLDER_FINDERS,
  ...FINDERS_1_37.map((finder) => [37, finder] as const),
  ...FINDERS_1_38.map((finder) => [38, finder] as const),
];

/** The policies among the documents that would decide otherwise after an upgrade between minor versions. Give all documents together. */
export function upgradeWarnings(documents: readonly PolicyDocument[], from: string, to: string): readonly Diagnostic[] {
  const finders = FINDERS.flatMap(([since, finder]) => (minorOf(from) < since && since <= minorOf(to) ? [finder] : []));
  const kubernetes = exactVersion(from);
  const definitions = documents.filter(isDefinition);
  const objects = objectTypes(linkNative(builtinNative(kubernetes)), definitions, types.DYN);
  const served = servedResources(definitions.flatMap((one) => customResource(one) ?? []));
  const policies = documents.filter(isPolicyDocument);
  const readsFirst = policies.some(
    (one) =>
      one.kind === 'MutatingAdmissionPolicy' &&
      (specOf<'MutatingAdmissionPolicy'>(one).matchConditions ?? []).length > 0,
  );
  return policies.flatMap((document) => {
    const { matchConstraints } = specOf<'ValidatingAdmissionPolicy'>(document);
    const kinds = matchedKinds(matchConstraints, served).kinds.flatMap((kind): readonly KindTypes[] => {
      const object = objects.typeOf(kind);
      return object ? [{ object, params: undefined, kubernetes }] : [];
    });
    const variables: VariableDeclaration[] = [];
    const expressions = listWrittenExpressions(document).flatMap((written) => {
      const result = parse(written.source, { quotedNames: true });
      return 'issues' in result ? [] : [{ ...written, parsed: result.parsed, expr: result.parsed.expr }];
    });
    const policy = {
      expressions,
      isMutating: document.kind === 'MutatingAdmissionPolicy',
      kinds,
      types: objects,
      readsFirst,
    };
    return expressions.flatMap((written) => {
      const subject = { ...policy, written, parsed: written.parsed, variables: [...variables] };
      if (written.variable !== undefined) variables.push(declarationOf(written.variable, subject));
      return distinct(finders.flatMap((find) => find(subject))).map((found) => diagnostic(document, written, found));
    });
  });
}

function declarationOf(name: string, { written, parsed, variables }: Subject): VariableDeclaration {
  const result = checkExpression(parsed, environment(written.use, { params: true, variables }));
  return 'checked' in result ? { name, type: result.checked.type } : { name };
}

function distinct(found: readonly UpgradeFinding[]): readonly UpgradeFinding[] {
  return [...new Map(found.map((one) => [`${one.offset} ${one.message}`, one])).values()];
}

function diagnostic(document: PolicyDocument, { source, path }: WrittenExpression, found: UpgradeFinding): Diagnostic {
  const { offset, message, help } = found;
  const { start, end } = offsetToRange(source, offset);
  const text = document.text(path);
  const span = text ? spanAt(text, start, end) : document.span(path);
  return { severity: 'warning', code: 'upgrade', message, help, field: fieldText(path), span };
}
