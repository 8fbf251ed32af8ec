/**
 * Writes a policy's exceptions into it as plain CEL, so that an API server admits what the function admits.
 *
 * An exception for whole policies, or from a mutation, becomes a match condition.
 *
 * Narrower ones, for some checks or containers, become the variable `posternExceptions`. It has a map for each of them
 * that covers the request: `[{'host-network': '', 'privileged': '^(?:agent)$'}]`. A key is a check, and its value is a
 * regular expression for the excepted containers, or empty for all. Each validation then looks for its check there.
 *
 * An exception with images, values or match conditions has keys like `privileged?2`. The number is that of its
 * `Variant`, whose images, values and conditions each validation tests itself. CEL cannot catch an error, so a
 * condition that can fail must not be part of the variable that all validations read.
 */
import { literalText } from '#compiler/cel-text';
import { valueTests } from '#compiler/compile/exceptions/allowed-values.ts';
import { queryExpressions } from '#compiler/compile/expressions/queries.ts';
import {
  type CompiledException,
  type CompiledMutatingPolicy,
  type CompiledValidatingPolicy,
  type CompiledVariable,
  checkOf,
  checksOf,
  exceptionsInPhase,
  exceptsCheck,
  expressionsOf,
  imageRegex,
  isWholeException,
  namesPolicy,
  namesValues,
  OTHER_CHECKS,
} from '#engine/policy';
import { type AllowedList, allowedLists, isForParts } from '#engine/policy/matching/allowed-lists.ts';
import { groupsOf } from '#engine/values';
import { conditionOf, regexOfNames, withRequestNames } from './exceptions.ts';
import { defaultMessage, sourceOnly } from './expressions.ts';
import { rewriterWithoutParts } from './without-parts.ts';

type Validation = CompiledValidatingPolicy['validations'][number];

const EXCEPTIONS_VARIABLE = 'posternExceptions';

/**
 * Rewrites a validating policy so that it admits what its exceptions cover. Exceptions for other policies are ignored.
 * The new expressions are not compiled, so the result is only fit for `nativeManifestsOf`.
 */
export function withExceptions(
  policy: CompiledValidatingPolicy,
  exceptions: readonly CompiledException[] = [],
): CompiledValidatingPolicy {
  const ownExceptions = exceptionsInPhase(exceptions, 'validate').filter(({ policies }) =>
    policies.includes(policy.name),
  );
  if (ownExceptions.length === 0) return policy;

  const narrowExceptions = ownExceptions.filter(
    (exception) =>
      !isWholeException(exception) && checksOf(policy).some((check) => exceptsCheck(exception, policy.name, check)),
  );
  const variants = variantsOf(narrowExceptions);
  const excepted = policy.validations.map((validation, index) =>
    exceptedValidation(policy, validation, index, variants),
  );

  return {
    ...policy,
    matchConditions: [...policy.matchConditions, ...skippingConditions(ownExceptions.filter(isWholeException))],
    variables: [
      ...policy.variables,
      ...exceptionVariables(policy, variants),
      ...variants.flatMap(({ condition }) => condition ?? []),
      ...excepted.flatMap(({ variables }) => variables),
    ],
    validations: excepted.map(({ validation }) =>
      narrowExceptions.length > 0 ? withoutOtherChecks(policy, validation) : validation,
    ),
  };
}

/** Like `withExceptions`, for a mutating policy: it does not run for a request that an exception covers. */
export function mutationWithExceptions(
  policy: CompiledMutatingPolicy,
  exceptions: readonly CompiledException[] = [],
): CompiledMutatingPolicy {
  const ownExceptions = exceptionsFromMutation(policy, exceptions);
  return { ...policy, matchConditions: [...policy.matchConditions, ...skippingConditions(ownExceptions)] };
}

/**
 * Adds the match conditions of a policy's exceptions to its own. The result must not be run. It is for `lowestVersion`,
 * because an API server must know the CEL of both.
 */
export function withConditionsOf<Policy extends Pick<CompiledValidatingPolicy, 'name' | 'matchConditions'>>(
  policy: Policy,
  exceptions: readonly CompiledException[] = [],
): Policy {
  const ownExceptions = exceptions.filter((exception) => namesPolicy(exception, policy));
  return {
    ...policy,
    matchConditions: [
      ...policy.matchConditions,
      ...ownExceptions.flatMap((exception) => exception.matchConditions ?? []),
    ],
  };
}

/** The exceptions that have the same images, values and match conditions. */
interface Variant {
  readonly exceptions: readonly CompiledException[];
  /** What follows the check in a key, such as `?2`. Empty for exceptions without images, values and conditions. */
  readonly suffix: string;
  readonly images: readonly string[] | undefined;
  readonly values: CompiledException['containerValues'];
  /** The lists, such as `capabilities`, of which the exceptions allow some values. */
  readonly lists: readonly AllowedList[];
  /** The variable that is true if all conditions are. */
  readonly condition: CompiledVariable | undefined;
}

/**
 * Joins the match conditions of an exception into one expression, which is empty if it has none. The line breaks end
 * any comment in them.
 */
function conditionsSource({ matchConditions = [] }: CompiledException): string {
  return matchConditions.map(({ expression }) => `(\n${expression.source}\n)`).join(' && ');
}

/** Groups exceptions into variants, which are numbered in their order. */
function variantsOf(exceptions: readonly CompiledException[]): readonly Variant[] {
  const groups = groupsOf(exceptions, (exception) =>
    JSON.stringify([exception.images, exception.containerValues, allowedLists(exception), conditionsSource(exception)]),
  );

  return groups.map((group, index) => {
    const [first] = group;
    return {
      exceptions: group,
      suffix: namesValues(first) ? `?${index}` : '',
      images: first.images,
      values: first.containerValues,
      lists: allowedLists(first),
      condition: first.matchConditions && {
        name: `posternCondition${index}`,
        expression: sourceOnly(conditionsSource(first)),
      },
    };
  });
}

/**
 * Cuts the list of other failing checks (`OTHER_CHECKS`) from a validation's message, for a request that has an
 * exception. The list could name an excepted check. The engine does the same.
 */
function withoutOtherChecks(policy: CompiledValidatingPolicy, validation: Validation): Validation {
  const { messageExpression } = validation;
  const strings = messageExpression ? queryExpressions(expressionsOf(policy)).listStrings() : [];
  if (!messageExpression || !strings.some((text) => text.includes(OTHER_CHECKS))) return validation;

  const cut = `size(variables.${EXCEPTIONS_VARIABLE}) > 0 ? m.split(${literalText(OTHER_CHECKS)})[0] : m`;
  return { ...validation, messageExpression: sourceOnly(`[\n${messageExpression.source}\n].map(m, ${cut})[0]`) };
}

/** Picks the exceptions that keep this mutation away from some requests. */
export function exceptionsFromMutation(
  policy: CompiledMutatingPolicy,
  exceptions: readonly CompiledException[] = [],
): readonly CompiledException[] {
  return exceptionsInPhase(exceptions, 'mutate').filter(({ policies }) => policies.includes(policy.name));
}

/** Builds the match conditions that are false for a request which one of the exceptions covers. */
function skippingConditions(exceptions: readonly CompiledException[]): readonly CompiledVariable[] {
  const holds = (exception: CompiledException): string =>
    [conditionOf(exception), conditionsSource(exception)].filter(Boolean).join(' && ');
  const clauses = exceptions.map((exception) => `${commentOn(exception)}!(${holds(exception)})`);
  return joinInChunks(clauses, ' &&\n').map((joined, index) => ({
    name: `postern-exceptions${index === 0 ? '' : `-${index + 1}`}`,
    expression: sourceOnly(withRequestNames(exceptions, joined)),
  }));
}

/** Builds the variable `posternExceptions`. If its CEL is too long for one expression, it builds a chain of them. */
function exceptionVariables(
  policy: CompiledValidatingPolicy,
  variants: readonly Variant[],
): readonly CompiledVariable[] {
  const exceptions = variants.flatMap((variant) => variant.exceptions);
  const clauses = variants.flatMap(({ exceptions: ofVariant, suffix }) =>
    ofVariant.map((exception) => {
      const checks = checksOf(policy).filter((check) => exceptsCheck(exception, policy.name, check));
      const containers = exception.containers ? regexOfNames(exception.containers) : '';
      const entries = checks.map((check) => `${literalText(check + suffix)}: ${literalText(containers)}`);
      return `${commentOn(exception)}${conditionOf(exception)} ? {${entries.join(', ')}} : {}`;
    }),
  );
  // Each part adds its exceptions to those of the part before it, and the last one has the name that validations read.
  return joinInChunks(clauses, ',\n').map((joined, index, parts) => {
    const holding = withRequestNames(exceptions, `[${joined}].filter(e, size(e) > 0)`, 'any');
    return {
      name: index === parts.length - 1 ? EXCEPTIONS_VARIABLE : `${EXCEPTIONS_VARIABLE}${index}`,
      expression: sourceOnly(index === 0 ? holding : `variables.${EXCEPTIONS_VARIABLE}${index - 1} + ${holding}`),
    };
  });
}

/**
 * Rewrites a validation so that it passes where an exception covers its check:
 *
 *   <excepted as a whole> || (<the original>) || (<the original, without the excepted containers and values>)
 *
 * The last term is there only for exceptions that name containers or values. It can need filtered copies of the
 * policy's variables, which are returned too. `index`, the position of the validation, makes their names unique.
 */
function exceptedValidation(
  policy: CompiledValidatingPolicy,
  validation: Validation,
  index: number,
  variants: readonly Variant[],
): { readonly validation: Validation; readonly variables: readonly CompiledVariable[] } {
  const check = checkOf(validation);
  const exceptsThisCheck = (exception: CompiledException): boolean => exceptsCheck(exception, policy.name, check);
  const ownVariants = variants.filter(({ exceptions }) => exceptions.some(exceptsThisCheck));
  if (ownVariants.length === 0) return { validation, variables: [] };
  const { source } = validation.expression;
  const message = validation.message || defaultMessage(validation.expression);

  /**
   * Writes the CEL that tests whether the request has an exception of this variant for the check. `test` gets the CEL
   * of the exception's regular expression for containers.
   */
  const isExcepted = ({ suffix, condition }: Variant, test: (names: string) => string): string => {
    const key = literalText(check + suffix);
    const holds = condition ? ` && variables.${condition.name}` : '';
    return `variables.${EXCEPTIONS_VARIABLE}.exists(e, ${key} in e && ${test(`e[${key}]`)})${holds}`;
  };

  const wholeCheckTests = ownVariants
    .filter(({ images, lists }) => !images && lists.length === 0)
    .map((variant) => isExcepted(variant, (names) => `${names} == ''`));
  // The line breaks end comments.
  const passes = [...wholeCheckTests, `(\n${source}\n)`].join(' || ');

  const partialVariants = ownVariants.filter(({ exceptions }) =>
    exceptions.some((exception) => exceptsThisCheck(exception) && isForParts(exception)),
  );
  if (partialVariants.length === 0)
    return { validation: { ...validation, message, expression: sourceOnly(passes) }, variables: [] };

  // The CEL from here on is for a container `c`, the name that `rewriterWithoutParts` binds.
  const coversContainer = (variant: Variant): string => {
    const isNamed = isExcepted(variant, (names) => `string(c.name).matches(${names})`);
    const regex = variant.images && literalText(imageRegex(variant.images));
    const hasImage = regex ? [`string(c.?image.orValue('')).matches(${regex})`] : [];
    return [isNamed, ...hasImage, ...valueTests('c', variant.values)].join(' && ');
  };
  const byContainer = partialVariants.filter(({ lists }) => lists.length === 0);
  const tests = byContainer.map(coversContainer).join(' || ');
  const isLeftOut = byContainer.some(({ suffix }) => suffix !== '') ? `(${tests})` : tests;

  const allowances = partialVariants.map((variant) => ({
    lists: variant.lists,
    holds: isExcepted(variant, () => 'true'),
    coversContainer: coversContainer(variant),
    namesContainers: variant.exceptions.some(({ containers, images }) => containers ?? images),
  }));

  const rewriter = rewriterWithoutParts(policy, isLeftOut, allowances, `Postern${index}`);
  const { messageExpression } = validation;
  const rewritten = rewriter.rewrite(source);

  const changed = {
    // CEL cannot turn an error into `false`. So an error in the last term follows the failurePolicy, where the function
    // keeps the failure.
    expression: sourceOnly(rewritten === source ? passes : `${passes} || (\n${rewritten}\n)`),
    ...(messageExpression && { messageExpression: sourceOnly(rewriter.rewrite(messageExpression.source)) }),
  };
  const variables = rewriter.variables().map(({ name, source: text }) => ({ name, expression: sourceOnly(text) }));
  return { validation: { ...validation, message, ...changed }, variables };
}

/** Writes the CEL comment that tells a reader of the manifest which exception a clause is for. */
function commentOn({ name, expires }: CompiledException): string {
  return `// ${name}, until ${expires}\n`;
}

/** In characters. An expression may have 100,000, and the bindings of `withRequestNames` need some. */
const MAX_CLAUSES_LENGTH = 60_000;

/** Joins clauses into texts of about `MAX_CLAUSES_LENGTH` at most, in their order. A longer clause stands alone. */
function joinInChunks(clauses: readonly string[], separator: string): readonly string[] {
  const chunks: string[] = [];
  for (const clause of clauses) {
    const fits = (chunks.at(-1)?.length ?? MAX_CLAUSES_LENGTH) + clause.length <= MAX_CLAUSES_LENGTH;
    chunks.push(fits ? `${chunks.pop()}${separator}${clause}` : clause);
  }
  return chunks;
}
