/**
 * Translates the `match` of a constraint or a mutator, with the exemptions of Gatekeeper's `Config` (Gatekeeper
 * pkg/mutation/match and pkg/controller/config).
 *
 * What `matchConstraints` can express goes there, and the rest becomes match conditions.
 * `excludedNamespaces: [a, "b-*"]` gives a `namespaceSelector` without `a`, and a condition that the namespace does not
 * start with `b-`.
 */

import { SYSTEM_NAMESPACES } from '#compiler/webhook';
import { BUILTIN_RESOURCES, NAMESPACE_NAME } from '#engine/kubernetes';
import { type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';
import { documentsOf, type ImportInventory, onlyVersion, readSpec } from '../entry.ts';
import type { Input, NoteDifference } from '../input.ts';
import { FALSE, identifier, TRUE } from '../ir/expr.ts';
import { and, buildComparison, not, or } from '../ir/logic.ts';
import { hasWildcard, like, likeAny } from '../ir/strings.ts';
import { DYN, type IrExpr } from '../ir/types.ts';
import { alwaysPresent, optionalFieldOf, satisfies } from '../ir/value.ts';
import { kindCondition } from '../kind-condition.ts';
import { isUnresolved, type KindSelector, type Resource, resourceRules, resourcesFor, unique } from '../kinds.ts';
import { type NamedCondition, namespaceRequirement, withoutEmptyFields } from '../native.ts';
import { type MatchedRequest, metadataOf, namespaceName, selects, subjectOf } from '../request.ts';
import { objectType } from '../schemas.ts';
import { withOpenShiftKind } from './openshift.ts';
import { SUBRESOURCES } from './subresources.ts';

const MATCH_FIELDS = [
  'kinds',
  'scope',
  'name',
  'namespaces',
  'excludedNamespaces',
  'labelSelector',
  'namespaceSelector',
  'source',
] as const;

/** Expands `match.kinds` to a selector for each pair of a group and a kind. An empty list means all. */
export function expandKinds(match: Input): readonly KindSelector[] {
  const orAll = (list: Input): readonly string[] => (list.isEmpty ? ['*'] : list.strings());
  if (match.at('kinds').isEmpty) return [{ group: '*', version: '*', kind: '*', subresource: '' }];
  return match
    .at('kinds')
    .items()
    .flatMap((item) => {
      const { apiGroups, kinds } = item.fields(['apiGroups', 'kinds']);
      return orAll(apiGroups).flatMap((group) =>
        orAll(kinds).map((kind) => ({ group, version: '*', kind, subresource: '' })),
      );
    });
}

/**
 * Resolves selectors to the resources and operations that a policy matches. A subresource has only its own operation.
 *
 * Selectors are all pairs of some groups and kinds, so some cannot exist, such as Job in the group `apps`: a group
 * without a dot has no custom kinds. Such a pair is dropped if another pair does exist. The note is for a kind that
 * this leaves unmatched.
 */
export function subjectFor(
  selectors: readonly KindSelector[],
  operations: readonly string[],
  inventory: ImportInventory,
  note: NoteDifference,
): MatchedRequest {
  const found = selectors.flatMap((selector) => resourcesFor(selector, inventory.definitions)).map(withOpenShiftKind);
  const resolved = found.filter((resource) => !isUnresolved(resource));
  const isSpurious = (resource: Resource): boolean =>
    isUnresolved(resource) &&
    !resource.group.includes('.') &&
    resolved.length > 0 &&
    [...resolved, ...BUILTIN_RESOURCES].some(({ kind }) => kind === resource.kind);

  for (const { group, kind } of found.filter(isSpurious))
    if (!resolved.some((other) => [kind, '*'].includes(other.kind)))
      note(`the group \`${group}\` has no ${kind}, so no ${kind} is matched, as in Gatekeeper`);

  const operationsOf = ({ subresource }: Resource): readonly string[] => {
    const row = SUBRESOURCES.find((candidate) => candidate.subresource === subresource);
    if (!row) return operations;
    return row.operation === 'CONNECT' || operations.includes(row.operation) ? [row.operation] : [];
  };

  return subjectOf(
    found
      .filter((resource) => !isSpurious(resource))
      .map((resource) => ({ ...resource, operations: operationsOf(resource) })),
  );
}

/** The part of a policy that chooses its requests. ../native.ts drops a condition that is always true. */
export interface RequestSelection {
  readonly matchConstraints: JsonObject;
  readonly conditions: readonly NamedCondition[];
}

/**
 * Translates `match`, given as `input`. `process` is the name by which a Config exempts namespaces from validation or
 * from mutation. `selectors` are the kinds for the condition `kind`, if they are not just those of `match`. Throws
 * `Unsupported`.
 */
export function gatekeeperSelection(
  input: Input,
  subject: MatchedRequest,
  process: 'webhook' | 'mutation-webhook',
  inventory: ImportInventory,
  selectors = expandKinds(input),
): RequestSelection {
  const match = input.fields(MATCH_FIELDS);
  if (match.source.choice(['All', 'Original', 'Generated'], 'All') === 'Generated')
    match.source.refuse('it only matches what Gatekeeper generates');
  const scope = match.scope.choice(['*', 'Cluster', 'Namespaced'], '*');
  const included = match.namespaces.strings();
  const excluded = unique([...match.excludedNamespaces.strings(), ...exemptNamespaces(process, inventory)]);

  // Exact names of namespaces go into the selector. Patterns need a condition, and so does a list that has any.
  const excludedNames = excluded.filter((name) => !hasWildcard(name));
  const includesPattern = included.some(hasWildcard);
  const matchExpressions = [
    ...match.namespaceSelector
      .at('matchExpressions')
      .items()
      .map(({ value }) => value),
    ...(included.length > 0 && !includesPattern ? [namespaceRequirement('In', included)] : []),
    ...(excludedNames.length > 0 ? [namespaceRequirement('NotIn', excludedNames)] : []),
  ];
  const namespaceSelector = withoutEmptyFields({ ...match.namespaceSelector.object(), matchExpressions });

  const namespace = namespaceName(subject);
  const isClusterScoped = subject.resources.every(({ namespaced }) => namespaced)
    ? FALSE
    : buildComparison(namespace, '==', '');
  const passesPatterns = and(
    includesPattern ? likeAny(namespace, included) : TRUE,
    not(likeAny(namespace, excluded.filter(hasWildcard))),
  );
  // A native selector also matches by the labels of the old object. Gatekeeper only does that when it validates.
  const isValidating = process === 'webhook';
  const withEphemeral =
    isValidating || stringAt(input.manifest.object, 'spec', 'location').includes('ephemeralContainers');
  return {
    matchConstraints: withoutEmptyFields({
      resourceRules: resourceRules(subject.resources, withEphemeral).map((rule) =>
        scope === '*' ? rule : { ...rule, scope },
      ),
      objectSelector: isValidating ? match.labelSelector.value : undefined,
      namespaceSelector: Object.keys(namespaceSelector).length > 0 ? namespaceSelector : undefined,
    }),
    conditions: [
      { name: 'kind', expression: kindCondition(selectors, subject) },
      { name: 'labels', expression: isValidating ? TRUE : selects(match.labelSelector, metadataOf(subject, 'labels')) },
      { name: 'name', expression: nameTest(match.name, subject) },
      { name: 'namespace', expression: or(isClusterScoped, passesPatterns) },
    ],
  };
}

/** Translates `match.name`. A pattern that ends in `*` also matches an object's `generateName`. */
function nameTest(pattern: Input, subject: MatchedRequest): IrExpr {
  if (pattern.isEmpty) return TRUE;

  const glob = pattern.string();
  const matches = (field: string): IrExpr => satisfies(metadataOf(subject, field), (name) => like(name, glob));
  return or(matches('name'), glob.endsWith('*') ? matches('generateName') : FALSE);
}

/**
 * Selects the updates of a Namespace that `selection` misses, for a second policy. Returns `undefined` if there are
 * none.
 *
 * Gatekeeper applies `namespaceSelector` to the old labels too, and the API server only to the new ones. Without this
 * policy, a tenant could take its Namespace out of a constraint by changing a label.
 */
export function leavingNamespaces(
  input: Input,
  { resources }: MatchedRequest,
  selection: RequestSelection,
): RequestSelection | undefined {
  const { namespaceSelector, scope } = input.fields(MATCH_FIELDS);
  const isJudged = resources.some(
    ({ group, kind, operations }) =>
      ['', '*'].includes(group) && ['Namespace', '*'].includes(kind) && operations.includes('UPDATE'),
  );
  if (!isJudged || namespaceSelector.isEmpty || scope.value === 'Namespaced') return undefined;

  const isSelected = (object: string): IrExpr =>
    selects(
      namespaceSelector,
      optionalFieldOf(alwaysPresent(identifier(object, objectType(DYN))), 'metadata', 'labels'),
    );
  const byName = objectsAt(objectAt(selection.matchConstraints, 'namespaceSelector'), 'matchExpressions').filter(
    ({ key }) => key === NAMESPACE_NAME,
  );

  return {
    matchConstraints: withoutEmptyFields({
      ...selection.matchConstraints,
      resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['UPDATE'], resources: ['namespaces'] }],
      namespaceSelector: byName.length > 0 ? { matchExpressions: byName } : undefined,
    }),
    conditions: [
      ...selection.conditions,
      { name: 'was-selected', expression: and(isSelected('oldObject'), not(isSelected('object'))) },
    ],
  };
}

/** Adds a note if `match.namespaces` asks for one of `SYSTEM_NAMESPACES`. */
export function noteSystemNamespaces(match: Input, note: NoteDifference): void {
  const patterns = match
    .at('namespaces')
    .strings()
    .filter((pattern) => pattern !== '*');

  const fits = (name: string, pattern: string): boolean =>
    pattern === name || (hasWildcard(pattern) && name.includes(pattern.replaceAll('*', '')));
  const named = SYSTEM_NAMESPACES.filter((name) => patterns.some((pattern) => fits(name, pattern)));
  if (named.length > 0)
    note(
      `it is for ${named.join(' and ')}, which postern leaves out by default: set \`excludedNamespaces\` of each cluster without it`,
    );
}

/** Returns the namespaces that a Config exempts from the webhook, and that Gatekeeper still audits. */
export function auditedExemptions(inventory: ImportInventory): readonly string[] {
  const [ofWebhook = [], ofAudit = []] = ['webhook', 'audit'].map((process) => exemptNamespaces(process, inventory));
  return ofWebhook.filter((name) => !ofAudit.includes(name));
}

/**
 * Returns the names and patterns that the Config exempts from a process, and the Namespaces that have `IGNORE_LABEL`.
 */
export function exemptNamespaces(process: string, inventory: ImportInventory): readonly string[] {
  // By name, not by the label: without Gatekeeper, nothing controls who sets it.
  const labelled = documentsOf(inventory, 'v1/Namespace').filter(
    (namespace) => namespace.at('metadata', 'labels', IGNORE_LABEL).isGiven,
  );
  return [...configuredExemptions(process, inventory), ...labelled.map(({ manifest }) => manifest.name)];
}

/**
 * Returns the names and patterns that the Config exempts from a process. Gatekeeper only reads the Config named
 * `config`. Throws `Unsupported` if the files have several versions of its `match`.
 */
export function configuredExemptions(process: string, inventory: ImportInventory): readonly string[] {
  const configs = documentsOf(inventory, 'config.gatekeeper.sh/Config').filter(
    ({ manifest }) => manifest.name === 'config',
  );

  // gatekeeper-library has a Config with only `sync` beside each template that needs one.
  const withMatch = configs.filter((config) => config.at('spec', 'match').isGiven);
  const config = onlyVersion(withMatch, 'spec', 'match');
  const entries = config ? readSpec(config).fields(['match'], ['sync', 'validation', 'readiness']).match.items() : [];

  return entries.flatMap((entry) => {
    const { excludedNamespaces, processes } = entry.fields(['excludedNamespaces', 'processes']);
    return processes.strings().some((name) => name === '*' || name === process) ? excludedNamespaces.strings() : [];
  });
}

/** The label that exempts a Namespace from Gatekeeper's webhooks. */
export const IGNORE_LABEL = 'admission.gatekeeper.sh/ignore';
