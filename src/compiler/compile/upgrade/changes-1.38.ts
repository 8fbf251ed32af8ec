/** Expressions that end otherwise in Kubernetes 1.38 than before. Those that it refuses are found by compiling for it. */
import { checkExpression, type Expr, partsOf } from '#engine/cel';
import { typedEnvironment } from '../warnings/type-warnings.ts';
import type { Finder, Subject, UpgradeFinding } from './finder.ts';

export const FINDERS_1_38: readonly Finder[] = [slicedStructs, orderedNaN];

/** `object.spec.containers.slice(0, 1)` */
function slicedStructs({
  written,
  parsed,
  variables,
  kinds,
  types,
  isMutating,
  readsFirst,
}: Subject): readonly UpgradeFinding[] {
  if (isMutating && !readsFirst) return [];

  return kinds.flatMap((kind) => {
    const result = checkExpression(parsed, typedEnvironment(written, kind, variables, types));
    const typeOf = ({ id }: Expr) => ('checked' in result ? result.checked.types.get(id) : undefined);

    return partsOf(parsed.expr).flatMap((expr): readonly UpgradeFinding[] => {
      if (expr.kind !== 'call' || !['slice', 'reverse'].includes(expr.name) || !expr.target) return [];
      // A macro or `+` makes a list of its own.
      const isCopy =
        expr.target.kind === 'comprehension' || (expr.target.kind === 'call' && expr.target.name === '_+_');
      if (isCopy || typeOf(expr.target)?.params[0]?.kind !== 'struct') return [];

      const message = `from Kubernetes 1.38 on, the items that \`${expr.name}\` takes from a list of a built-in object cannot be read`;
      const help = `copy the list first: \`.map(x, x).${expr.name}(…)\` is right in every version`;
      return [{ offset: parsed.offsets.get(expr.id), message, help }];
    });
  });
}

const ORDERINGS: ReadonlySet<string> = new Set(['_<_', '_<=_', '_>_', '_>=_']);

/** `!(double(a) > 5.0)`, which admits the string `NaN`. Without the `!` it is denied before and after. */
function orderedNaN({ parsed }: Subject): readonly UpgradeFinding[] {
  return partsOf(parsed.expr).flatMap((expr): readonly UpgradeFinding[] => {
    const [negated] = expr.kind === 'call' && expr.name === '!_' ? expr.args : [];
    if (!negated) return [];

    return partsOf(negated)
      .filter((part) => part.kind === 'call' && ORDERINGS.has(part.name) && part.args.some(mayBeNaN))
      .map(({ id }) => ({
        offset: parsed.offsets.get(id),
        message:
          'if `double` gets the string `NaN`, this comparison is false from Kubernetes 1.38 on, and an error before',
        help: 'test for what is allowed, without `!`: `double(a) <= 5.0` refuses `NaN` in every version',
      }));
  });
}

function mayBeNaN(expr: Expr): boolean {
  return expr.kind === 'call' && expr.name === 'double' && expr.args.some(({ kind }) => kind !== 'const');
}
