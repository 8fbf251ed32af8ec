/**
 * Converts the `matchImageReferences` of an ImageValidatingPolicy to the globs of an attestor. The function calls only
 * registries that are named, so a CEL `expression` must become globs too.
 */
import { type Expr, parse } from '#engine/cel';
import { Input } from '../../input.ts';

const HELP =
  "image signatures: an `expression` is translated if it is like `ref.startsWith('ghcr.io/shop/')` or `image(ref).registry() == 'ghcr.io'`; otherwise write globs";

/** Returns the globs, each as an `Input` with the place of its item. Throws `Unsupported`. */
export function imageGlobs(references: Input): readonly Input[] {
  return references.items().flatMap((item) => {
    const { glob, expression } = item.fields(['glob', 'expression']);
    if (!glob.isEmpty || expression.isEmpty) return [glob];
    const result = parse(expression.string());
    const globs = ('issues' in result ? undefined : globsOf(result.parsed.expr)) ?? expression.refuse(HELP);
    return globs.map((text) => new Input(expression.manifest, expression.path, text));
  });
}

/**
 * Converts a test of `ref` to globs: `image(ref).registry() == 'ghcr.io'` gives `ghcr.io/*`. It also reads
 * `ref.startsWith(…)`, `||`, and a registry `&&` a repository. Returns `undefined` for any other test.
 */
function globsOf(test: Expr): readonly string[] | undefined {
  if (test.kind !== 'call') return undefined;

  const [left, right] = test.args;
  if (test.name === '_||_' && left && right) {
    const [first, second] = [globsOf(left), globsOf(right)];
    return first && second && [...first, ...second];
  }

  if (test.name === '_&&_' && left && right) {
    const [hosts, paths] = [valuesOf(left, 'registry'), valuesOf(right, 'repository')];
    // The prefix of a host could go on into the path.
    if (!paths || !hosts || hosts.some((host) => host.endsWith('*'))) return undefined;
    return hosts.flatMap((host) => paths.map((path) => `${host}/${path}`));
  }

  if (test.name === 'startsWith' && isRef(test.target)) return stringsOf(left)?.map((prefix) => `${prefix}*`);
  return valuesOf(test, 'registry')?.map((host) => `${host}/*`);
}

/**
 * Returns the globs that a test allows for `image(ref).<part>()`, by `==`, `in` or `startsWith`, or else `undefined`.
 */
function valuesOf(test: Expr, part: string): readonly string[] | undefined {
  if (test.kind !== 'call') return undefined;
  const [left, right] = test.args;
  if (test.name === 'startsWith' && isPart(test.target, part)) return stringsOf(left)?.map((prefix) => `${prefix}*`);
  const isComparison = test.name === (right?.kind === 'list' ? '@in' : '_==_');
  return isComparison && isPart(left, part) ? stringsOf(right) : undefined;
}

function isRef(expr: Expr | undefined): boolean {
  return expr?.kind === 'ident' && expr.name === 'ref';
}

/** Whether the expression is `image(ref).<part>()`. */
function isPart(expr: Expr | undefined, part: string): boolean {
  if (expr?.kind !== 'call' || expr.name !== part || expr.target?.kind !== 'call') return false;
  return expr.target.name === 'image' && isRef(expr.target.args[0]);
}

/**
 * Returns the strings of a literal or of a list of literals, or else `undefined`. A `*` in one would become a wildcard,
 * so that gives `undefined` too.
 */
function stringsOf(expr: Expr | undefined): readonly string[] | undefined {
  const values = (expr?.kind === 'list' ? expr.elements : [expr]).map(
    (element) => element?.kind === 'const' && element.value,
  );
  return values.every((value) => typeof value === 'string' && !value.includes('*')) ? values.map(String) : undefined;
}
