/** Compiles one expression as the API server does (API server: plugin/cel/compile.go CompileCELExpression). */

import {
  type CelType,
  checkExpression,
  createEnv,
  displayIssues,
  type Env,
  encode,
  type Issue,
  runValidators,
  sameType,
  types,
} from '#engine/cel';
import {
  type EncodedExpression,
  type FunctionTable,
  functionTable,
  type Library,
  planProgram,
  standardLibraries,
} from '#engine/cel/runtime.ts';
import { DEFAULT_VERSION, type ExactVersion, functionSince, minorOf, versionRulesOf } from '#engine/kubernetes';
import { extensionLibraries, jsonPatch, kubernetesLibraries, patchStructs, SLOTS } from '#engine/policy';
import { memo } from '#engine/values';
import {
  AUTHORIZER,
  JSON_PATCHES,
  kubernetesStructs,
  NAMESPACE,
  OBJECT_TYPE,
  REQUEST_TYPE,
  RESOURCE_CHECK,
  VARIABLES,
  variableType,
} from './declared-types.ts';
import { parseExpression } from './parse-expression.ts';

/** The field of a policy that an expression is for. It decides which names are declared and which types the result can have. */
export type ExpressionUse =
  | 'validation'
  | 'matchCondition'
  | 'variable'
  | 'message'
  | 'auditAnnotation'
  | 'applyConfiguration'
  | 'jsonPatch';

interface Use {
  /** Whether `authorizer` is declared. */
  readonly authorizer: boolean;
  /** Whether `Object` and `JSONPatch` are declared. */
  readonly patches: boolean;
  /** The types that the result can have; any type when empty. */
  readonly results: readonly CelType[];
}

const { BOOL, DYN, NULL, STRING } = types;

const USES: Readonly<Record<ExpressionUse, Use>> = {
  validation: { authorizer: true, patches: false, results: [BOOL] },
  matchCondition: { authorizer: true, patches: false, results: [BOOL] },
  variable: { authorizer: true, patches: false, results: [] },
  message: { authorizer: false, patches: false, results: [STRING] },
  auditAnnotation: { authorizer: true, patches: false, results: [STRING, NULL] },
  applyConfiguration: { authorizer: true, patches: true, results: [OBJECT_TYPE] },
  jsonPatch: { authorizer: true, patches: true, results: [JSON_PATCHES] },
};

/** A variable of the policy that is defined before the expression. */
export interface VariableDeclaration {
  readonly name: string;
  /** Absent when the variable's own expression does not compile. */
  readonly type?: CelType;
}

export interface ExpressionScope {
  /** Whether the policy has a paramKind. */
  readonly params: boolean;
  readonly variables: readonly VariableDeclaration[];
  /** The version whose language counts. */
  readonly kubernetes?: ExactVersion;
}

/** What is wrong with an expression: an issue of the language, or one that only Kubernetes has. */
export type ExpressionIssue =
  | Issue
  | {
      readonly code: 'result-type';
      readonly offset: undefined;
      readonly expected: readonly CelType[];
      readonly found: CelType;
    }
  | { readonly code: 'untyped-field'; readonly offset: undefined }
  /** The checked expression cannot become a program, mostly because a constant part of it always fails. */
  | { readonly code: 'program-error'; readonly offset: undefined; readonly reason: string };

interface RefusedExpression {
  readonly ok: false;
  readonly source: string;
  /** The step of compilation that failed. */
  readonly stage: 'parse' | 'check' | 'program';
  /** The API server's text. */
  readonly error: string;
  readonly issues: readonly ExpressionIssue[];
  /** The type of the result, if it is known. */
  readonly typeText?: string;
}

export type CompiledExpressionResult =
  | {
      readonly ok: true;
      readonly source: string;
      readonly code: EncodedExpression;
      readonly type: CelType;
      readonly typeText: string;
    }
  | RefusedExpression;

const LIBRARIES = [...standardLibraries, ...kubernetesLibraries, ...extensionLibraries];
const PATCH_LIBRARIES = [...LIBRARIES, jsonPatch];

/** The functions of each dialect, for programs. */
const functions = new WeakMap<Env['dialect'], FunctionTable>();

function functionsIn(dialect: Env['dialect']): FunctionTable {
  const known = functions.get(dialect) ?? functionTable(PATCH_LIBRARIES, dialect);
  functions.set(dialect, known);
  return known;
}

/** The environments of a version without their variables: for mutations, and for everything else. */
const BASES: Readonly<Record<ExactVersion, { readonly patches: Env; readonly other: Env }>> = {
  '1.36': basesOf('1.36'),
  '1.37': basesOf('1.37'),
  '1.38': basesOf('1.38'),
};

function basesOf(version: ExactVersion): { readonly patches: Env; readonly other: Env } {
  return { patches: baseOf(version, PATCH_LIBRARIES), other: baseOf(version, LIBRARIES) };
}

function baseOf(version: ExactVersion, libraries: readonly Library[]): Env {
  const declared = libraries.map((library) => ({
    ...library,
    overloads: library.overloads.filter(({ name }) => functionSince(name) <= minorOf(version)),
  }));
  return createEnv({ variables: {}, libraries: declared, dialect: versionRulesOf({ kubernetes: version }) });
}

/** A sync compiles each policy for the bundle, and again for its tests. The size is that of about 300 policies. */
const expressions = memo<CompiledExpressionResult>(4_000);

export function compileExpression(
  source: string,
  use: ExpressionUse,
  scope: ExpressionScope,
): CompiledExpressionResult {
  return expressions(JSON.stringify([source, use, scope]), () =>
    compileIn(environment(use, scope), source, USES[use].results, SLOTS),
  );
}

/** The names that are declared for an expression. */
export function environment(use: ExpressionUse, scope: ExpressionScope): Env {
  const { authorizer, patches } = USES[use];
  const variables = new Map<string, CelType>([
    ['object', DYN],
    ['oldObject', DYN],
    ['request', REQUEST_TYPE],
    ['namespaceObject', NAMESPACE],
    ['variables', VARIABLES],
  ]);
  if (authorizer) variables.set('authorizer', AUTHORIZER).set('authorizer.requestResource', RESOURCE_CHECK);
  if (scope.params) variables.set('params', DYN);
  const declared = new Map(scope.variables.map(({ name, type }) => [name, type ? variableType(type) : DYN] as const));
  const base = BASES[scope.kubernetes ?? DEFAULT_VERSION][patches ? 'patches' : 'other'];
  return { ...base, variables, structs: kubernetesStructs(declared, patches) };
}

/** Compiles in a given environment. `results` are the types that the result can have; any type when empty. */
export function compileIn(
  env: Env,
  source: string,
  results: readonly CelType[],
  slots: readonly string[],
): CompiledExpressionResult {
  const parsed = parseExpression(source, env.dialect);
  if ('issues' in parsed) return refused(source, 'parse', parsed.issues);
  const result = checkExpression(parsed.parsed, env);
  if ('issues' in result) return refused(source, 'check', result.issues);
  const { checked } = result;
  if (checked.untyped) {
    const error = 'unexpected compilation error: missing type conversion to proto: ';
    return { ok: false, source, stage: 'check', error, issues: [{ code: 'untyped-field', offset: undefined }] };
  }
  const issues = runValidators(checked);
  if (issues.length > 0) return refused(source, 'check', issues);
  const { type } = checked;
  const typeText = types.runtimeTypeText(type);
  if (results.length > 0 && !results.some((expected) => sameType(expected, type))) {
    const issue: ExpressionIssue = { code: 'result-type', offset: undefined, expected: results, found: type };
    return { ok: false, source, stage: 'check', error: resultTypeError(results, typeText), issues: [issue], typeText };
  }
  const code = encode(checked);
  const program = planProgram(code, {
    slots,
    functions: functionsIn(env.dialect),
    structs: patchStructs,
    dialect: env.dialect,
    verify: true,
  });
  if ('error' in program) {
    const issue: ExpressionIssue = { code: 'program-error', offset: undefined, reason: program.error };
    const error = `program instantiation failed: ${program.error}`;
    return { ok: false, source, stage: 'program', error, issues: [issue], typeText };
  }
  return { ok: true, source, code, type, typeText };
}

function refused(source: string, stage: 'parse' | 'check', issues: readonly Issue[]): RefusedExpression {
  return { ok: false, source, stage, error: `compilation failed: ${displayIssues(source, issues)}`, issues };
}

function resultTypeError(expected: readonly CelType[], found: string): string {
  const names = expected.map(types.runtimeTypeText);
  return names.length === 1
    ? `must evaluate to ${names[0]} but got ${found}`
    : `must evaluate to one of [${names.join(' ')}] but got ${found}`;
}
