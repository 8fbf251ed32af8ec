/** The match conditions of an exception. They read only the request, so that they need no facts, and an API server can evaluate them too. */
import { partsOf } from '#engine/cel';
import type { Diagnostic } from '#engine/diagnostics';
import type { ExactVersion } from '#engine/kubernetes';
import type { CompiledVariable } from '#engine/policy';
import { extensionCalls } from '../expressions/extension-calls.ts';
import { syntaxOf } from '../expressions/parse-expression.ts';
import { expressionCompiler } from '../expressions/policy-expressions.ts';
import type { PolicyDocument } from '../policy-document.ts';

/** The names that a policy's match condition may read, and that need facts. */
const FACTS: readonly string[] = ['authorizer', 'namespaceObject'];

export function compileConditions(
  document: PolicyDocument,
  conditions: readonly { readonly name: string; readonly expression: string }[],
  kubernetes: ExactVersion,
): { readonly compiled: readonly CompiledVariable[]; readonly diagnostics: readonly Diagnostic[] } {
  const compiler = expressionCompiler(document, false, true, kubernetes);
  const diagnostics: Diagnostic[] = [];
  const compiled = conditions.map(({ name, expression }, index) => {
    const path = ['spec', 'matchConditions', index, 'expression'];
    const [fact] = factsReadBy(expression);
    if (fact !== undefined)
      diagnostics.push({
        severity: 'error',
        code: 'invalid-exception',
        message: `a condition of an exception cannot use \`${fact}\``,
        span: document.span(path),
        help: 'it can read `object`, `oldObject` and `request`',
      });
    return { name, expression: compiler.compile(expression, 'matchCondition', path) };
  });
  return { compiled, diagnostics: [...diagnostics, ...compiler.diagnostics] };
}

function factsReadBy(source: string): readonly string[] {
  const parts = syntaxOf(source).flatMap(partsOf);
  const names = parts.flatMap((part) => (part.kind === 'ident' ? part.name.replace(/^\./, '') : []));
  return [...names.filter((name) => FACTS.includes(name)), ...extensionCalls(source).map(({ name }) => name)];
}
