/**
 * Checks expressions with the types of the kinds that a policy matches, as the API server does for
 * `status.typeChecking` (API server: pkg/admission/plugin/policy/validating/typechecking.go). Nothing is reported that
 * is correct when the policy runs, where objects are maps.
 */

import {
  type CelType,
  types as celTypes,
  checkExpression,
  children,
  displayIssues,
  type Env,
  type Expr,
  type Issue,
  type ParsedExpr,
  partsOf,
} from '#engine/cel';
import { type Diagnostic, spanAt } from '#engine/diagnostics';
import {
  type ExactVersion,
  fieldText,
  nearest,
  type ObjectKind,
  objectKindText,
  WORKLOAD_KINDS,
} from '#engine/kubernetes';
import { environment, type VariableDeclaration } from '../expressions/compile-expression.ts';
import { variableType } from '../expressions/declared-types.ts';
import { explain } from '../expressions/explain.ts';
import { parseExpression } from '../expressions/parse-expression.ts';
import type { WrittenExpression } from '../expressions/policy-expressions.ts';
import { queryExpressions, readPath } from '../expressions/queries.ts';
import type { ObjectTypes } from '../kinds/object-types.ts';
import type { FormattedType } from '../kinds/string-formats.ts';
import type { PolicyDocument } from '../policy-document.ts';

export interface TypeCheck {
  readonly document: PolicyDocument;
  readonly expressions: readonly WrittenExpression[];
  /** The kinds that the rules match. */
  readonly kinds: readonly ObjectKind[];
  /** Whether the rules match no other kind. */
  readonly complete: boolean;
  readonly paramKind?: ObjectKind;
  readonly kubernetes: ExactVersion;
}

interface Finding {
  readonly expression: Parsed;
  readonly issue: Issue;
  readonly env: Env;
  readonly kinds: readonly ObjectKind[];
}

interface Parsed extends WrittenExpression {
  readonly parsed: ParsedExpr;
}

export function typeWarnings(policy: TypeCheck, types: ObjectTypes): readonly Diagnostic[] {
  const expressions = policy.expressions.flatMap((expression): readonly Parsed[] => {
    const result = parseExpression(expression.source, { quotedNames: true });
    return 'parsed' in result ? [{ ...expression, parsed: result.parsed }] : [];
  });
  const params = policy.paramKind && types.typeOf(policy.paramKind);
  const findings = new Map<string, Finding>();
  const passed: Passed = new Map();
  for (const kind of policy.kinds) {
    const object = types.typeOf(kind);
    if (!object) continue;
    for (const { expression, issue, env } of checkKind(
      expressions,
      { object, params, kubernetes: policy.kubernetes },
      types,
      passed,
    )) {
      const key = `${fieldText(expression.path)} ${issue.offset} ${displayIssues(expression.source, [issue])}`;
      const kinds = [...(findings.get(key)?.kinds ?? []), kind];
      findings.set(key, { expression, issue, env, kinds });
    }
  }
  const warnings = [...findings.values()]
    .filter((finding) => isCertain(finding, policy) && !isTypeTested(finding, expressions))
    .map((finding) => diagnostic(finding, policy, types));
  // an expression that reads a field twice gets one warning
  return [...new Map(warnings.toReversed().map((one) => [`${one.field} ${one.message}`, one])).values()].toReversed();
}

export interface KindTypes {
  readonly object: CelType;
  readonly params: CelType | undefined;
  readonly kubernetes: ExactVersion;
}

/**
 * The types of the expressions that have no issue and name neither `object` nor `oldObject`. Such an expression depends on the kind only
 * through the variables before it. So the key has its index and their types, and most are checked once for all workloads.
 */
type Passed = Map<string, CelType>;

const NAMES_OBJECT = /object|oldObject/;

/** The issues of all expressions with the types of one kind. Variables get the types of their expressions. */
function checkKind(
  expressions: readonly Parsed[],
  kind: KindTypes,
  types: ObjectTypes,
  passed: Passed,
): readonly Pick<Finding, 'expression' | 'issue' | 'env'>[] {
  const variables: VariableDeclaration[] = [];
  let variableTypes = '';
  const declare = ({ variable: name }: Parsed, type: CelType | undefined): void => {
    if (name === undefined) return;
    variables.push(type ? { name, type } : { name });
    variableTypes += JSON.stringify(type ? variableType(type) : null);
  };
  return expressions.flatMap((expression, index) => {
    const key = `${index} ${variableTypes}`;
    if (passed.has(key)) {
      declare(expression, passed.get(key));
      return [];
    }
    const env = withTimesAsStrings(typedEnvironment(expression, kind, variables, types));
    const result = checkExpression(expression.parsed, env);
    const type = 'checked' in result ? result.checked.type : undefined;
    if (type && !NAMES_OBJECT.test(expression.source)) passed.set(key, type);
    declare(expression, type);
    const issues = 'issues' in result ? result.issues : [];
    return issues.filter((issue) => failsAtRunTime(issue, types)).map((issue) => ({ expression, issue, env }));
  });
}

/** The environment of an expression for the objects of one kind. */
export function typedEnvironment(
  { use }: Pick<WrittenExpression, 'use'>,
  { object, params, kubernetes }: KindTypes,
  variables: readonly VariableDeclaration[],
  types: ObjectTypes,
): Env {
  const env = environment(use, { params: true, variables, kubernetes });
  const typed = [['object', object], ['oldObject', object], ...(params ? [['params', params] as const] : [])] as const;
  return {
    ...env,
    variables: new Map([...env.variables, ...typed]),
    structs: {
      find: env.structs.find,
      field: (type, field) => {
        const fields = types.fieldsOf(type);
        return fields ? fields.get(field)?.(`${type}.${field}`) : env.structs.field(type, field);
      },
    },
  };
}

/** k8s: the times of `namespaceObject` are declared as timestamps, but are strings too when the policy runs. */
function withTimesAsStrings(env: Env): Env {
  const field = (struct: string, name: string): FormattedType | null | undefined => {
    const type = env.structs.field(struct, name);
    return type?.kind === 'timestamp' ? { ...celTypes.STRING, format: 'time' } : type;
  };
  return { ...env, structs: { ...env.structs, field } };
}

/** Functions that accept other types when the policy runs than when it is checked. */
const LENIENT: ReadonlySet<string> = new Set(['_?_:_', '_+_', 'or', 'orValue']);

/** Whether the issue is a fault of the policy: objects are maps when it runs, and branches can have any type. */
function failsAtRunTime(issue: Issue, types: ObjectTypes): boolean {
  const isObject = (type: CelType): boolean => types.fieldsOf(type.name) !== undefined || type.params.some(isObject);
  switch (issue.code) {
    case 'undefined-field':
      return types.fieldsOf(issue.type) !== undefined;
    case 'no-fields':
      return true;
    case 'no-overload':
      return !isLenient(issue) && !callTypes(issue).some(isObject) && !comparesEmpty(issue);
    case 'not-iterable':
      return !isObject(issue.type);
    default:
      return false;
  }
}

type NoOverload = Extract<Issue, { readonly code: 'no-overload' }>;

function callTypes({ target, args }: NoOverload): readonly FormattedType[] {
  return target ? [target, ...args] : args;
}

/** `+` takes lists with any items when the policy runs, but adds nothing other than a string to a time. */
function isLenient(issue: NoOverload): boolean {
  return LENIENT.has(issue.name) && !(issue.name === '_+_' && hasFormat(issue));
}

/** Lists, maps, times and bytes can be null in an object: Go writes an empty one so where the field is required. */
function comparesEmpty(issue: NoOverload): boolean {
  const args = callTypes(issue);
  const canBeNull = ({ kind, format }: FormattedType): boolean => kind === 'list' || kind === 'map' || !!format;
  return args.some(({ kind }) => kind === 'null') && args.some(canBeNull);
}

function hasFormat(issue: NoOverload): boolean {
  return callTypes(issue).some(({ format }) => format);
}

/**
 * Whether the issue concerns every object that the policy can get. A field that only some of the kinds lack is a fault
 * only if nothing in the policy can prevent that it is read.
 */
function isCertain({ expression, issue, kinds }: Finding, policy: TypeCheck): boolean {
  if (policy.complete && kinds.length === policy.kinds.length) return true;
  if (issue.code !== 'undefined-field') return false;

  const { nodes, calls } = queryExpressions([expression]);
  const asksForField = calls('_?._', '_[?_]') || nodes.some((node) => node.kind === 'select' && node.test);
  return (
    !asksForField && !queryExpressions(policy.expressions).selects('kind', 'resource', 'requestKind', 'requestResource')
  );
}

/**
 * Whether the policy asks for the type of an operand of the failing call, as in `type(x) == int ? x > 4 : …`. It then
 * most likely makes the call only for a type that fits.
 */
function isTypeTested({ expression: { parsed }, issue }: Finding, expressions: readonly Parsed[]): boolean {
  if (issue.code !== 'no-overload') return false;

  const tested = queryExpressions(expressions).nodes.flatMap((node) =>
    node.kind === 'call' && node.name === 'type' ? node.args.map(operandText) : [],
  );
  const calls = partsOf(parsed.expr).filter(
    ({ kind, id }) => kind === 'call' && parsed.offsets.get(id) === issue.offset,
  );
  return calls.flatMap(children).some((operand) => tested.includes(operandText(operand)));
}

/** Equal for two operands that read the same, also with a computed key, as in `limits[name]`. */
function operandText(node: Expr): string {
  const withoutIds = (key: string, value: unknown): unknown =>
    key === 'id' ? undefined : typeof value === 'bigint' ? String(value) : value;
  return readPath(node) ?? JSON.stringify(node, withoutIds);
}

function diagnostic(finding: Finding, { document, kinds }: TypeCheck, types: ObjectTypes): Diagnostic {
  const { expression, issue, env } = finding;
  const { source, path } = expression;
  const explained = explain(issue, { source, env, variables: [] });
  const { message, help } = { ...explained, ...ownWords(finding, kinds.length, types) };
  const text = document.text(path);
  return {
    severity: 'warning',
    code: issue.code === 'undefined-field' ? 'unknown-object-field' : 'object-type',
    message,
    upstream: finding.kinds.map((kind) => `${objectKindText(kind)}: ${displayIssues(source, [issue])}\n`).join('\n'),
    field: fieldText(path),
    span: text ? spanAt(text, explained.start, explained.end) : document.span(path),
    ...(help === undefined ? {} : { help }),
  };
}

function ownWords(
  { issue, kinds }: Finding,
  matched: number,
  types: ObjectTypes,
): { readonly message?: string; readonly help?: string | undefined } {
  if (issue.code === 'undefined-field') {
    const { type, field } = issue;
    const [owner = '', ...path] = type.slice(type.indexOf(' ') + 1).split('.');
    const near = nearest(field, [...(types.fieldsOf(type)?.keys() ?? [])]) ?? findElsewhere(field, type, types);
    return {
      message: `${subject(owner, kinds, matched)} no field \`${[...path, field].join('.')}\``,
      help: near === undefined ? undefined : `did you mean \`${near}\`?`,
    };
  }
  // `explain` names the conversion of a time or a quantity.
  const kindsOf = issue.code === 'no-overload' && !hasFormat(issue) ? callTypes(issue).map(({ kind }) => kind) : [];
  if (kindsOf.includes('null')) return { help: 'an absent field is an error, not null: use `has(…)`' };
  const isNumberAndText = kindsOf.includes('string') && kindsOf.includes('int');
  return isNumberAndText ? { help: 'a text is not a number: convert it with `int(…)`' } : {};
}

/** Where a field is mostly found that was looked for at the wrong level. */
const USUAL_PARENTS = [
  [],
  ['spec'],
  ['metadata'],
  ...WORKLOAD_KINDS.map(({ templatePath }) => [...templatePath, 'spec']),
];

/** Returns the path of a field that the struct `type` lacks, but its kind has: `spec.replicas` for `replicas`. */
export function findElsewhere(field: string, type: string, types: ObjectTypes): string | undefined {
  // A struct has its place as its name: `apps/v1 Deployment.spec`.
  const root = type.replace(/( [^.]+)\..*/, '$1');
  const enter = (struct: string, step: string): string =>
    types.fieldsOf(struct)?.get(step)?.(`${struct}.${step}`).name ?? '';

  const parent = USUAL_PARENTS.find((steps: readonly string[]) =>
    types.fieldsOf(steps.reduce(enter, root))?.has(field),
  );
  return parent && [...parent, field].join('.');
}

const MOST_NAMED = 3;

/** The kinds that lack a field. The owner of the field is one of them, or the kind of the params. */
function subject(owner: string, kinds: readonly ObjectKind[], matched: number): string {
  const names = [...new Set(kinds.map(({ kind }) => kind))];
  if (names.length === 1 || !names.includes(owner)) return `${owner} has`;
  if (names.length > MOST_NAMED)
    return kinds.length === matched ? 'the matched kinds have' : `${names.length} of the matched kinds have`;
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1)} have`;
}
