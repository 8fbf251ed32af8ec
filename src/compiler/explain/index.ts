export { formatCelValue, type LoopTurn, type Part } from '#engine/cel';
export { type CoveredCondition, type CoveredExpression, createCoverage } from './coverage.ts';
export { type Application, createExplainer, type Explainer } from './explainer.ts';
export type { ExpressionRun } from './runs.ts';
export { isSimple, tellingTurns } from './telling-turns.ts';
