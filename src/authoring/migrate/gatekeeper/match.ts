/** `match` of constraints and mutators, and the exemptions of `Config` (Gatekeeper pkg/mutation/match and pkg/controller/config). */

import { type JsonObject, stringAt } from '#engine/values';
import { documentsOf, type Inventory, specOf } from '../entry.ts';
import type { Input } from '../input.ts';
import { FALSE, TRUE } from '../ir/expr.ts';
import { and, compare, not, or } from '../ir/logic.ts';
import { hasWildcard, like, likeAny } from '../ir/strings.ts';
import type { Expr } from '../ir/types.ts';
import { satisfies } from '../ir/value.ts';
import { kindTest } from '../kind-test.ts';
import { isUnresolved, type KindSelector, type Resource, resourceRules, resourcesFor, unique } from '../kinds.ts';
import { type Condition, compact, namespaceRequirement } from '../native.ts';
import { type MatchedRequest, metadataOf, namespaceName, selects, subjectOf } from '../request.ts';
import { SUBRESOURCES } from './subresources.ts';

const MATCH = [
  'kinds',
  'scope',
  'name',
  'namespaces',
  'excludedNamespaces',
  'labelSelector',
  'namespaceSelector',
  'source',
] as const;

export function matchedKinds(match: Input): readonly KindSelector[] {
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

/** Selectors are all pairs of some groups and kinds. A pair that does not exist is dropped if its kind exists in another group. */
export function subjectFor(
  selectors: readonly KindSelector[],
  operations: readonly string[],
  inventory: Inventory,
): MatchedRequest {
  const found = selectors.flatMap((selector) => resourcesFor(selector, inventory.definitions));
  const isSpurious = (one: Resource): boolean =>
    isUnresolved(one) &&
    !one.group.includes('.') &&
    found.some((other) => other.kind === one.kind && !isUnresolved(other));
  const operationsOf = ({ subresource }: Resource): readonly string[] => {
    const row = SUBRESOURCES.find((one) => one.subresource === subresource);
    if (!row) return operations;
    return row.operation === 'CONNECT' || operations.includes(row.operation) ? [row.operation] : [];
  };
  return subjectOf(found.filter((one) => !isSpurious(one)).map((one) => ({ ...one, operations: operationsOf(one) })));
}

export interface Selection {
  readonly matchConstraints: JsonObject;
  readonly conditions: readonly Condition[];
}

export function gatekeeperSelection(
  input: Input,
  subject: MatchedRequest,
  process: 'webhook' | 'mutation-webhook',
  inventory: Inventory,
  selectors = matchedKinds(input),
): Selection {
  const match = input.fields(MATCH);
  if (match.source.choice(['All', 'Original', 'Generated'], 'All') === 'Generated')
    match.source.refuse('it only matches what Gatekeeper generates');
  const scope = match.scope.choice(['*', 'Cluster', 'Namespaced'], '*');
  const included = match.namespaces.strings();
  const excluded = unique([...match.excludedNamespaces.strings(), ...exemptNamespaces(process, inventory)]);
  const exact = excluded.filter((name) => !hasWildcard(name));
  const isWild = included.some(hasWildcard);
  const matchExpressions = [
    ...match.namespaceSelector
      .at('matchExpressions')
      .items()
      .map(({ value }) => value),
    ...(included.length > 0 && !isWild ? [namespaceRequirement('In', included)] : []),
    ...(exact.length > 0 ? [namespaceRequirement('NotIn', exact)] : []),
  ];
  const namespaceSelector = compact({ ...match.namespaceSelector.object(), matchExpressions });
  const namespace = namespaceName(subject);
  const isClusterScoped = subject.resources.every(({ namespaced }) => namespaced)
    ? FALSE
    : compare(namespace, '==', '');
  const hasName = (field: string): Expr =>
    satisfies(metadataOf(subject, field), (name) => like(name, match.name.string()));
  // A native selector also matches by the labels of the old object. Gatekeeper only does that when it validates.
  const isValidating = process === 'webhook';
  const withEphemeral =
    isValidating || stringAt(input.manifest.object, 'spec', 'location').includes('ephemeralContainers');
  return {
    matchConstraints: compact({
      resourceRules: resourceRules(subject.resources, withEphemeral).map((rule) =>
        scope === '*' ? rule : { ...rule, scope },
      ),
      objectSelector: isValidating ? match.labelSelector.value : undefined,
      namespaceSelector: Object.keys(namespaceSelector).length > 0 ? namespaceSelector : undefined,
    }),
    conditions: [
      { name: 'kind', expression: kindTest(selectors, subject) },
      { name: 'labels', expression: isValidating ? TRUE : selects(match.labelSelector, metadataOf(subject, 'labels')) },
      {
        name: 'name',
        expression: match.name.isEmpty
          ? TRUE
          : or(hasName('name'), match.name.string().endsWith('*') ? hasName('generateName') : FALSE),
      },
      {
        name: 'namespace',
        expression: or(
          isClusterScoped,
          and(isWild ? likeAny(namespace, included) : TRUE, not(likeAny(namespace, excluded.filter(hasWildcard)))),
        ),
      },
    ],
  };
}

/** Gatekeeper only reads the Config named `config`. */
function exemptNamespaces(process: string, inventory: Inventory): readonly string[] {
  const configs = documentsOf(inventory, 'config.gatekeeper.sh/Config').filter(
    ({ manifest }) => manifest.name === 'config',
  );
  const entries = configs.flatMap((config) =>
    specOf(config).fields(['match'], ['sync', 'validation', 'readiness']).match.items(),
  );
  const byConfig = entries.flatMap((entry) => {
    const { excludedNamespaces, processes } = entry.fields(['excludedNamespaces', 'processes']);
    return processes.strings().some((one) => one === '*' || one === process) ? excludedNamespaces.strings() : [];
  });
  // By name, not by the label: without Gatekeeper, nothing controls who sets it.
  const labelled = documentsOf(inventory, 'v1/Namespace').filter(
    (one) => one.at('metadata', 'labels', IGNORE_LABEL).isGiven,
  );
  return [...byConfig, ...labelled.map(({ manifest }) => manifest.name)];
}

export const IGNORE_LABEL = 'admission.gatekeeper.sh/ignore';
