/** A message that quotes the user or a Secret. Messages go into the log and the records, which more people can read. */
import { children, type Expr, selectionOf } from '#engine/cel';
import { resourceCovers } from '#engine/kubernetes';
import type { Trap, TrapPolicy } from './trap.ts';

export const privateMessage: Trap = {
  code: 'private-data-in-message',
  find: (policy) => {
    const quotedBy = quoteFinder(policy);
    return policy.expressions
      .filter(({ path }) => path.at(-1) === 'messageExpression')
      .flatMap((expression) => {
        const quote = quotedBy(expression.expr);
        return quote ? [{ place: { expression, node: quote.node }, ...FINDINGS[quote.what] }] : [];
      });
  },
};

const FINDINGS = {
  user: {
    message: 'this message quotes `request.userInfo`, and messages are logged and recorded',
    help: "leave it out: the user knows who they are, and the API server's audit log has it",
  },
  secret: {
    message: 'this message quotes the data of a Secret, and messages are logged and recorded',
    help: 'name the Secret instead, and write a fixed text about what is wrong',
  },
} as const;

interface Quote {
  readonly what: keyof typeof FINDINGS;
  readonly node: Expr;
}

/** Their result is a boolean or a number, so it quotes nothing. */
const TESTS: ReadonlySet<string> = new Set([
  ...['_==_', '_!=_', '_<_', '_<=_', '_>_', '_>=_', '_&&_', '_||_', '!_', '@in'],
  ...['contains', 'startsWith', 'endsWith', 'matches', 'hasValue', 'size'],
]);

/** Makes a search for the first part of an expression whose private value can get into its result. */
function quoteFinder(policy: TrapPolicy): (expr: Expr) => Quote | undefined {
  const secrets = namesOfSecrets(policy);
  /** By the name of a variable: what it stands for, and what it quotes. */
  const paths = new Map<string, string | undefined>();
  const quoted = new Map<string, Quote['what'] | undefined>();

  /** As `object.data`. It is `@secret` for the result of a look-up of Secrets. */
  const pathOf = (expr: Expr): string | undefined => {
    if (expr.kind === 'ident') return expr.name;
    if (isLookUpOfSecrets(expr)) return '@secret';

    const [operand, field] = stepOf(expr) ?? [];
    const parent = operand && pathOf(operand);
    if (parent === undefined || field === undefined) return parent;
    return (parent === 'variables' && paths.get(field)) || `${parent}.${field}`;
  };

  const kindOf = (path: string): Quote['what'] | undefined => {
    const [root = '', field = ''] = path.split('.');
    if (root === 'variables') return quoted.get(field);
    if (root === 'request' && field === 'userInfo') return 'user';
    return secrets.includes(root) && (field === 'data' || field === 'stringData') ? 'secret' : undefined;
  };

  const find = (node: Expr): Quote | undefined => {
    if ((node.kind === 'select' && node.test) || (node.kind === 'call' && TESTS.has(node.name))) return undefined;

    const what = kindOf(pathOf(node) ?? '');
    if (what) return { what, node };

    for (const part of valueParts(node)) {
      const quote = find(part);
      if (quote) return quote;
    }
    return undefined;
  };

  // A variable reads only earlier ones.
  for (const { variable, expr } of policy.expressions) {
    if (variable === undefined) continue;
    paths.set(variable, pathOf(expr));
    quoted.set(variable, find(expr)?.what);
  }
  return find;
}

/** The parts whose values can get into the result: not the condition of `?:`, and nothing of `all` or `exists`. */
function valueParts(expr: Expr): readonly Expr[] {
  if (expr.kind === 'call' && expr.name === '_?_:_') return expr.args.slice(1);
  if (expr.kind === 'comprehension' && expr.init.kind === 'const') return [];
  return children(expr);
}

/** The operand and the field of `a.b`, `a.?b` and `a['b']`. No field for a call that passes its operand on. */
function stepOf(expr: Expr): readonly [operand: Expr | undefined, field?: string] | undefined {
  const selection = selectionOf(expr);
  if (selection) return [selection.operand, selection.field];
  if (expr.kind !== 'call') return undefined;

  if (expr.name === 'dyn') return [expr.args[0]];
  return expr.name === 'orValue' || expr.name === 'value' ? [expr.target] : undefined;
}

function isLookUpOfSecrets(expr: Expr): boolean {
  return (
    expr.kind === 'call' &&
    expr.target?.kind === 'ident' &&
    expr.target.name === 'resource' &&
    expr.args.some((argument) => argument.kind === 'const' && argument.value === 'secrets')
  );
}

/** The roots of paths that can be a Secret in this policy. */
function namesOfSecrets({ spec }: TrapPolicy): readonly string[] {
  const matchesSecrets = (spec.matchConstraints?.resourceRules ?? []).some(
    ({ apiGroups = [], resources = [] }) =>
      apiGroups.some((group) => group === '' || group === '*') &&
      resources.some((entry) => resourceCovers(entry, 'secrets', '')),
  );
  return [
    '@secret',
    ...(matchesSecrets ? ['object', 'oldObject'] : []),
    ...(spec.paramKind?.kind === 'Secret' ? ['params'] : []),
  ];
}
