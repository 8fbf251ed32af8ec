/** Keeps the rules that have left a policy of Kyverno, as by the step "replace" or by a new name. */

import { type Manifest, manifestOf } from '#compiler/manifest';
import { editAt, type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';
import { Input } from '../input.ts';
import { AUTOGEN_ANNOTATION } from '../kyverno/autogen.ts';
import { appliesOneRule, FORMER_RULES_ANNOTATION, formatFormerRules } from '../kyverno/earlier-rules.ts';
import { surelyPreventsAutogen } from '../kyverno/remaining.ts';
import { withFieldsOf } from '../turn-down/restored.ts';
import { actionsOfRule, hasPart, withRuleActions } from '../turn-down/rule-actions.ts';

/** The fields of `spec` that say how a request is validated or mutated. */
const ADMISSION_FIELDS = [
  'applyRules',
  'emitWarning',
  'failurePolicy',
  'validationFailureAction',
  'validationFailureActionOverrides',
  'webhookConfiguration',
];

/** Returns the policy that was `found`, with each `saved` rule that it lacks. Such a rule keeps its action. */
export function withFormerRules(saved: Manifest, found: Manifest): Manifest {
  const savedSpec = objectAt(saved.object, 'spec') ?? {};
  const foundSpec = objectAt(found.object, 'spec') ?? {};
  const [savedRules, foundRules] = [rulesByName(savedSpec), rulesByName(foundSpec)];
  if ([...savedRules.keys()].every((name) => foundRules.has(name))) return found;

  // If no rule that validates or mutates is left, these fields would change only the former rules.
  const isReduced = ![...foundRules.values()].some((rule) => judgesRequests(rule, foundSpec));
  const keptFields = [
    ...(isReduced ? ADMISSION_FIELDS : []),
    ...(foundSpec['admission'] === false ? ['admission'] : []),
  ];
  const spec = withFieldsOf(foundSpec, savedSpec, keptFields);

  // Mutations run in order. So the present rules keep theirs, and a former one follows the rule that was before it.
  const rules = [...foundRules.values()];
  let position = 0;
  for (const [name, rule] of savedRules) {
    const present = foundRules.get(name);
    if (present) position = rules.indexOf(present);
    else rules.splice(position, 0, withRuleActions(rule, spec, actionsOfRule(rule, savedSpec)));
    position++;
  }
  const merged = { ...found.object, spec: { ...spec, rules } };
  const whole = isReduced
    ? withAnnotationOf(saved, merged, FORMER_RULES_ANNOTATION)
    : withSeparateFormerRules(saved.object, merged, new Set(foundRules.keys()));

  // "replace" turns autogen off by an annotation, if a former rule did that.
  const keepsAutogen = isReduced || new Input(saved).at('spec', 'rules').items().some(surelyPreventsAutogen);
  return manifestOf(keepsAutogen ? withAnnotationOf(saved, whole, AUTOGEN_ANNOTATION) : whole).documents[0] ?? saved;
}

function rulesByName(spec: JsonObject): ReadonlyMap<string, JsonObject> {
  return new Map(objectsAt(spec, 'rules').map((rule) => [stringAt(rule, 'name'), rule]));
}

function judgesRequests(rule: JsonObject, spec: JsonObject): boolean {
  if (hasPart(rule, 'mutate')) return objectsAt(rule, 'mutate', 'targets').length === 0;
  return actionsOfRule(rule, spec).length > 0;
}

/** Under `applyRules: One`, marks the former rules. They also go last, because the way back gives them to Kyverno. */
function withSeparateFormerRules(saved: JsonObject, merged: JsonObject, present: ReadonlySet<string>): JsonObject {
  if (!appliesOneRule(merged) && !appliesOneRule(saved) && !(FORMER_RULES_ANNOTATION in annotationsIn(saved)))
    return merged;

  const rules = [...rulesByName(objectAt(merged, 'spec') ?? {})];
  const former = rules.filter(([name]) => !present.has(name));
  const ordered = [...rules.filter(([name]) => present.has(name)), ...former].map(([, rule]) => rule);
  const annotations = {
    ...annotationsIn(merged),
    [FORMER_RULES_ANNOTATION]: formatFormerRules(
      saved,
      former.map(([name]) => name),
    ),
  };

  const marked = editAt(merged, ['metadata'], (metadata) => ({ ...metadata, annotations }));
  return appliesOneRule(merged) ? editAt(marked, ['spec'], (spec) => ({ ...spec, rules: ordered })) : marked;
}

function annotationsIn(object: JsonObject): JsonObject {
  return objectAt(object, 'metadata', 'annotations') ?? {};
}

function withAnnotationOf(saved: Manifest, policy: JsonObject, key: string): JsonObject {
  if (annotationsIn(policy)[key] === annotationsIn(saved.object)[key]) return policy;

  const annotations = withFieldsOf(annotationsIn(policy), annotationsIn(saved.object), [key]);
  return editAt(policy, ['metadata'], (metadata) => ({ ...metadata, annotations }));
}
