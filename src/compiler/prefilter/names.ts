/** The CEL variables that a match condition computes once for each request. Neither grows with the object. */
import { ident, type Node } from './tree/node.ts';

/** The number of the request's case (cases.ts). */
export const CASE: Node = ident('c');

/** The marks of the request's exceptions (exceptions/marks.ts). */
export const EXCEPTED: Node = ident('e');
