/**
 * Searches the rules that `violation` can reach for a string. A search of the text would not do, because a library has
 * many rules that a template never uses.
 */
import { attempt } from '../input.ts';
import type { RegoSource } from './index.ts';
import { type RegoBody, type RegoTerm, type Statement, stringInTerm, subtermsOf } from './syntax/ast.ts';
import { programOf } from './syntax/program.ts';

/**
 * Whether a reachable rule has a literal that equals `wanted`. It is also true if the rules cannot be read: their
 * translation then reports why.
 */
export function reachesString({ rego, libs }: RegoSource, wanted: string): boolean {
  const search = (): boolean => {
    const program = programOf(rego, libs);
    const names = new Set([program.entry]);
    // A Set's iterator also visits what is added meanwhile.
    for (const name of names)
      for (const { parameters, key, value, body } of program.rules(name).flatMap(({ clauses }) => clauses))
        for (const term of [...parameters, key, value, ...termsIn(body)].flatMap(withInnerTerms)) {
          if (stringInTerm(term) === wanted) return true;
          for (const used of ruleNamesIn(term)) names.add(used);
        }

    return false;
  };
  return attempt(search, () => true);
}

/** Returns the outermost terms of a body whose names are resolved (syntax/resolve.ts). */
function termsIn(body: RegoBody | readonly Statement[]): readonly RegoTerm[] {
  return body.flatMap((statement: Statement): readonly RegoTerm[] => {
    if (statement.kind === 'term') return [statement.term];
    if (statement.kind === 'not') return termsIn([statement.statement]);
    if (statement.kind === 'every') return [statement.domain, ...termsIn(statement.body)];
    return 'left' in statement ? [statement.left, statement.right] : [];
  });
}

function withInnerTerms(term: RegoTerm): readonly RegoTerm[] {
  const inner = term.kind === 'comprehension' ? [term.key, term.value, ...termsIn(term.body)] : subtermsOf(term);
  return [term, ...inner.flatMap(withInnerTerms)];
}

/**
 * Returns the names of the rules that a term may refer to. Any prefix of `data.lib.core.operation[0]` can be the name
 * of the rule.
 */
function ruleNamesIn(term: RegoTerm): readonly string[] {
  if (term.kind === 'call') return [term.name];
  if (term.kind !== 'reference' || term.head.kind !== 'root' || term.head.name !== 'data') return [];
  const path = term.path.map(stringInTerm);
  return path.map((_, index) => ['data', ...path.slice(0, index + 1)].join('.'));
}
