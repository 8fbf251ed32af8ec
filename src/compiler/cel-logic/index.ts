/** Builds and simplifies conditions of CEL. The importer and the prefilter both use these rules, each on its own nodes (`NodeAdapter`). */
export { builderFor, type Negations } from './builder.ts';
export { type Choice, choiceOf } from './choices.ts';
export type { NodeAdapter } from './nodes.ts';
export { type Simplifier, simplifierFor } from './simplifier.ts';
