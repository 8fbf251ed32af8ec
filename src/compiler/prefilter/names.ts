/**
 * The CEL variables that a match condition computes once for each request. conditions.ts binds them around the tests,
 * as in `[<value>].exists(c, …)`. Neither grows with the object.
 *
 * The names must differ from all others in a filter, such as `pod`, `old`, `spent`, `x0`, `k0` and `l0`.
 *
 * family.ts gives the cost estimate the type of each.
 */
import { ident, type Node } from './tree/node.ts';

/**
 * An int: the number of the request's case, that is, of its operation and resource (cases.ts). It is -1 if the
 * condition has no number for them.
 */
export const CASE: Node = ident('c');

/** A string: the marks of the request's exceptions, such as ` 0 4/proxy ` (exceptions/marks.ts). Empty without any. */
export const EXCEPTED: Node = ident('e');
