/** Builds and simplifies conditions of CEL. The importer and the prefilter both use these rules, each on its own nodes (`Nodes`). */
export { type Builder, builderFor, type Junction } from './builder.ts';
export { type Choice, choiceOf, type Scalar } from './choices.ts';
export type { Nodes, Tree } from './nodes.ts';
export { type Simplifier, simplifierFor } from './simplifier.ts';
