/** As much of CloudFormation and IAM as postern's templates use. */

export const ACCOUNT = '123456789012';

/** A part of a template with its functions evaluated. A `Ref` to a resource stays its name. */
export function resolved(value, parameters) {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => resolved(item, parameters));
  const fields = Object.entries(value).map(([key, field]) => [key, resolved(field, parameters)]);
  const [name, given] = fields[0] ?? [];
  if (name === 'Ref') return parameters[given] ?? given;
  if (name === 'Fn::Sub') return given.replace(/\$\{(.+?)\}/g, (_, variable) => parameters[variable]);
  if (name === 'Fn::Join') return given[1].join(given[0]);
  if (name === 'Fn::Split') return given[1].split(given[0]);
  if (name === 'Fn::Equals') return given[0] === given[1];
  if (name === 'Fn::Not') return !given[0];
  return Object.fromEntries(fields);
}

function parametersOf({ Parameters = {} }, given) {
  const defaults = Object.fromEntries(Object.entries(Parameters).map(([key, { Default }]) => [key, Default]));
  return { 'AWS::AccountId': ACCOUNT, 'AWS::Partition': 'aws', ...defaults, ...given };
}

function propertiesIn(template, name, given) {
  return resolved(template.Resources[name].Properties, parametersOf(template, given));
}

/** Whether a resource is a managed policy whose condition, if it has one, holds. */
function isPresentPolicy(template, name, given) {
  const { Type, Condition } = template.Resources[name];
  if (Type !== 'AWS::IAM::ManagedPolicy') return false;
  return !Condition || resolved(template.Conditions[Condition], parametersOf(template, given));
}

/** The statements of a managed policy in a template. */
export function rightsOf(template, name, given) {
  return propertiesIn(template, name, given).PolicyDocument.Statement;
}

/** The statements of a role in a template: whom it trusts, and its rights. */
export function roleIn(template, name, given) {
  const { Resources } = template;
  const propertiesOf = (resource) => propertiesIn(template, resource, given);
  const { AssumeRolePolicyDocument, ManagedPolicyArns = [], Policies = [] } = propertiesOf(name);
  const attached = Object.keys(Resources).filter(
    (one) => isPresentPolicy(template, one, given) && propertiesOf(one).Roles?.includes(name),
  );
  const managed = [...ManagedPolicyArns.filter((one) => one in Resources), ...attached];
  const policies = [...Policies, ...managed.map(propertiesOf)];
  return {
    trust: AssumeRolePolicyDocument.Statement,
    rights: policies.flatMap(({ PolicyDocument }) => PolicyDocument.Statement),
  };
}

const isLike = (pattern, text) =>
  new RegExp(
    `^${pattern
      .replace(/[^\w*?]/g, '\\$&')
      .replaceAll('*', '.*')
      .replaceAll('?', '.')}$`,
  ).test(text);
const OPERATORS = { StringEquals: (wanted, text) => wanted === text, StringLike: isLike };

/** `context` has the condition keys of the request. */
export function allows(statements, action, resource, context = {}) {
  const any = (patterns, text, test = isLike) => text !== undefined && [patterns].flat().some((one) => test(one, text));
  const holds = ([operator, keys]) =>
    Object.entries(keys).every(([key, wanted]) => any(wanted, context[key], OPERATORS[operator]));
  const effects = statements
    .filter(({ Action, Resource = '*' }) => any(Action, action) && any(Resource, resource))
    .filter(({ Condition = {} }) => Object.entries(Condition).every(holds))
    .map(({ Effect }) => Effect);
  return effects.includes('Allow') && !effects.includes('Deny');
}
