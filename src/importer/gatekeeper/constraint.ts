/**
 * Translates a constraint of Gatekeeper, together with its ConstraintTemplate, to the draft of a validating policy. The
 * constraint gives the match (match.ts), the parameters and the action. The template gives the logic: CEL, which is
 * copied, or Rego, which ../rego translates.
 */
import { type Json, stringAt, stringifyJson } from '#engine/values';
import { authoredChecks, authoredConditions, authoredList } from '../authored.ts';
import { documentsOf, type ImportInventory, onlyVersion, readSpec } from '../entry.ts';
import { attempt, type Input, type NoteDifference, refuse } from '../input.ts';
import { call, literal } from '../ir/expr.ts';
import { DYN } from '../ir/types.ts';
import { noteUnresolved, unique } from '../kinds.ts';
import type { Logic, PolicyDraft } from '../native.ts';
import { packageMetadata, withoutComments } from '../rego/comments.ts';
import { fromRego, type RegoSource } from '../rego/index.ts';
import { reachesString } from '../rego/reached-strings.ts';
import type { MatchedRequest } from '../request.ts';
import { describedBy } from './description.ts';
import {
  expandKinds,
  gatekeeperSelection,
  leavingNamespaces,
  noteSystemNamespaces,
  type RequestSelection,
  subjectFor,
} from './match.ts';
import { nearestPolicy } from './nearest.ts';
import { parametersOf } from './parameters.ts';
import { withFieldUpdates, withSubresources } from './subresources.ts';

/** The native `validationActions` for Gatekeeper's enforcement actions. */
const ACTIONS = { deny: 'Deny', warn: 'Warn', dryrun: 'Audit' };

/** Returns the kind of the constraints that a ConstraintTemplate defines, such as `K8sAllowedRepos`. */
export function constraintKind({ manifest }: Input): string {
  return stringAt(manifest.object, 'spec', 'crd', 'spec', 'names', 'kind');
}

/**
 * Translates a constraint to one draft, or to two if updates of Namespaces need their own (`leavingNamespaces`). Throws
 * `Unsupported`.
 */
export function fromConstraint(
  constraint: Input,
  inventory: ImportInventory,
  note: NoteDifference,
): readonly PolicyDraft[] {
  const { kind, name } = constraint.manifest;
  const templates = documentsOf(inventory, 'templates.gatekeeper.sh/ConstraintTemplate');
  const template =
    onlyVersion(
      templates.filter((candidate) => constraintKind(candidate) === kind),
      'spec',
    ) ?? refuse('its ConstraintTemplate is not among the files');
  const { crd, targets } = readSpec(template).fields(['crd', 'targets']);
  const [target, second] = targets.items();
  if (!target || second) return targets.refuse('expected one target');
  const fields = target.fields(['code', 'operations', 'rego', 'libs'], ['target']);

  const engineNamed = (wantedName: string): Input | undefined =>
    fields.code.items().find((item) => item.at('engine').value === wantedName);
  const spec = readSpec(constraint).fields(['match', 'parameters', 'enforcementAction', 'scopedEnforcementActions']);
  // As in Gatekeeper, the CEL of a template that has both is what judges.
  const cel = engineNamed('K8sNativeValidation');
  const rego = cel ? undefined : regoSource(engineNamed('Rego'), fields, target);
  const code = rego
    ? [rego.rego, ...rego.libs].map((text) => withoutComments(text.string())).join('\n')
    : stringifyJson(cel?.value ?? null);

  // Find the resources and the operations to match. Both depend on the template's code too.
  const selectors = spec.match.within(() =>
    expandKinds(spec.match)
      .flatMap(withSubresources)
      .flatMap((selector) => withFieldUpdates(selector, code)),
  );
  const operations = operationsOf(fields.operations, rego, note);
  const subject = spec.match.within(() => subjectFor(selectors, operations, inventory, note));
  noteUnresolved(subject.resources, note);
  if (subject.resources.some((resource) => resource.operations.includes('CONNECT')))
    note("it matches CONNECT, which Gatekeeper's webhook only gets if it is set up for that");

  const selection = gatekeeperSelection(spec.match, subject, 'webhook', inventory, selectors);
  const parameters = parametersOf(spec.parameters, crd, note);
  noteSystemNamespaces(spec.match, note);
  const { failurePolicy, ...logic }: Translated = rego
    ? withNearestPolicy(kind, () => fromRego(rego, subject, parameters ?? {}, inventory, note))
    : fromCel(cel ?? target, subject, parameters, note);

  const draftOf = (suffix: string, { matchConstraints, conditions }: RequestSelection): PolicyDraft => ({
    ...logic,
    name: `${kind}-${name}${suffix}`,
    annotations: describedBy([constraint, template], rego && packageMetadata(rego.rego)),
    spec: { failurePolicy, matchConstraints },
    conditions: [...conditions, ...(logic.conditions ?? [])],
    bindings: [{ validationActions: actionsOf(spec.enforcementAction, spec.scopedEnforcementActions, !rego) }],
  });
  const leaving = leavingNamespaces(spec.match, subject, selection);
  return [draftOf('', selection), ...(leaving ? [draftOf('-leaving', leaving)] : [])];
}

type Translated = Logic & { readonly failurePolicy?: Json };

/**
 * Copies the CEL of a template. Gatekeeper provides `variables.anyObject` and `variables.params`, so each is defined
 * here if the CEL mentions it. The parameters become a literal.
 */
function fromCel(engine: Input, subject: MatchedRequest, parameters: Json, note: NoteDifference): Translated {
  const source = engine
    .fields(['source'], ['engine'])
    .source.fields(['validations', 'variables', 'matchConditions', 'matchCondition', 'failurePolicy'], ['generateVAP']);
  if (!source.matchConditions.isEmpty)
    note('Gatekeeper reads `matchCondition`, so the `matchConditions` of the template have no effect there, or here');

  const variables = [
    { name: 'anyObject', expression: subject.object },
    { name: 'params', expression: call('dyn', DYN, literal(parameters)) },
  ]
    .filter((variable) => stringifyJson(engine.value).includes(variable.name))
    .concat(authoredList(source.variables));

  return {
    failurePolicy: source.failurePolicy.value,
    conditions: authoredConditions(source.matchCondition, variables),
    variables,
    validations: authoredChecks(source.validations),
  };
}

/**
 * Finds the Rego of a template. The fields `rego` and `libs` of the target win over an item of `code`, as in
 * Gatekeeper.
 */
function regoSource(engine: Input | undefined, fields: Record<'rego' | 'libs', Input>, target: Input): RegoSource {
  if (!fields.rego.isEmpty) return { rego: fields.rego, libs: fields.libs.items() };
  const { source } = (engine ?? target.refuse('the template has neither Rego nor CEL')).fields(['source'], ['engine']);
  const { rego, libs, version } = source.fields(['rego', 'libs', 'version']);
  // This only refuses an unknown version. One parser reads both.
  version.choice(['v0', 'v1'], 'v0');
  return { rego, libs: libs.items() };
}

/**
 * Returns the operations to match: those that the template lists, or else CREATE and UPDATE. Gatekeeper's webhook
 * decides whether DELETE arrives, and by default it does not. Rego that names DELETE in a reachable rule expects it,
 * and so gets it too.
 */
function operationsOf(operations: Input, rego: RegoSource | undefined, note: NoteDifference): readonly string[] {
  if (!operations.isEmpty)
    return operations
      .strings()
      .flatMap((operation) => (operation === '*' ? ['CREATE', 'UPDATE', 'DELETE'] : [operation]));
  if (!rego || !reachesString(rego, 'DELETE')) return ['CREATE', 'UPDATE'];
  note("it matches DELETE because its Rego names it; Gatekeeper's webhook only gets that if it is set up for it");
  return ['CREATE', 'UPDATE', 'DELETE'];
}

/** Runs a translation. If that is refused, the reason also names the shipped policy that is most like this kind. */
function withNearestPolicy(kind: string, translate: () => Logic): Logic {
  return attempt(translate, (refusal) => {
    refusal.message += nearestPolicy(kind);
    throw refusal;
  });
}

/**
 * Converts `enforcementAction` to `validationActions`. Of scoped actions, those for admission count. Gatekeeper makes a
 * native policy only of CEL, so `vap.k8s.io` enforces no Rego.
 */
function actionsOf(action: Input, scoped: Input, isCel: boolean): readonly string[] {
  const chosen = action.choice(['deny', 'warn', 'dryrun', 'scoped'], 'deny');
  if (chosen !== 'scoped') return [ACTIONS[chosen]];

  const admission = ['*', 'validation.gatekeeper.sh', ...(isCel ? ['vap.k8s.io'] : [])];
  const actions = scoped.items().flatMap((item) => {
    const fields = item.fields(['action', 'enforcementPoints']);
    const points = fields.enforcementPoints.items().map((point) => point.fields(['name']).name.string());
    const isAtAdmission = points.some((point) => admission.includes(point));
    return isAtAdmission ? [ACTIONS[fields.action.choice(['deny', 'warn', 'dryrun'])]] : [];
  });
  if (actions.length === 0) scoped.refuse('background scan: it is not enforced at admission');

  // The API server refuses a binding with both Deny and Warn.
  return unique(actions).filter((name) => name !== 'Warn' || !actions.includes('Deny'));
}
