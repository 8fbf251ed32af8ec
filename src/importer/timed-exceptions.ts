/**
 * Turns a PolicyException that ends into a postern document of kind `Exception`. It cannot become a match condition
 * like the others, because CEL has no clock.
 */
import { compilePolicies } from '#compiler/compile';
import { manifestOf } from '#compiler/manifest';
import type { JsonObject } from '#engine/values';
import type { Input } from './input.ts';
import { not } from './ir/logic.ts';
import { printCel } from './ir/print.ts';
import { simplify } from './ir/simplify.ts';
import type { IrExpr } from './ir/types.ts';

/** The PolicyException that a condition stands for, and when it ends. */
export interface Ending {
  readonly source: Input;
  /** RFC 3339. */
  readonly expires: string;
}

/** Begins the `reason` of each imported Exception. */
export const IMPORTED_REASON = 'Imported from the PolicyException';

export interface ExceptedPolicy {
  readonly name: string;
  readonly isMutating: boolean;
}

/**
 * Builds the Exception with this name. `condition` holds for the requests that the policy judges, so the Exception gets
 * its negation. Throws `Unsupported`, with the place of the source, if the result does not compile.
 */
export function timedException(
  name: string,
  policy: ExceptedPolicy,
  condition: IrExpr,
  { source, expires }: Ending,
): JsonObject {
  const { namespace } = source.manifest;
  const applies = simplify(not(condition));
  const spec = {
    [policy.isMutating ? 'mutations' : 'policies']: [policy.name],
    // The condition tests whatever namespaces the original names.
    namespaces: ['*'],
    ...(applies.value !== true && { matchConditions: [{ name: 'imported', expression: printCel(applies) }] }),
    reason: `${IMPORTED_REASON} ${namespace ? `${namespace}/` : ''}${source.manifest.name}.`,
    owner: namespace || 'cluster administrators',
    expires,
  };
  const exception = { apiVersion: 'postern.dev/v1', kind: 'Exception', metadata: { name }, spec };

  const fault = compilePolicies(manifestOf(exception).documents).diagnostics.find(
    ({ severity }) => severity === 'error',
  );
  return fault ? source.refuse(`it ends at ${expires}, which needs an Exception, and ${fault.message}`) : exception;
}
