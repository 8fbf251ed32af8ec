/**
 * The accounts that read facts, and the rules that they need. A sync renders its roles from these, and the function
 * recognises those roles by them, so that old facts do not block a repair.
 */
import { apiGroupOf } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import { RBAC_GROUP, RBAC_RESOURCES } from './rbac.ts';
import { listsNamespaces } from './scope.ts';
import type { FactsScope, ParamScope } from './scope-schema.ts';

/** The account for facts. Its name is also that of their roles, and of the sender's Deployment and ConfigMap. */
export const FACTS_ACCOUNT = { name: 'postern-facts', namespace: 'postern' } as const;

/**
 * The sender's account. It is separate because with live facts the function has the token of `FACTS_ACCOUNT`, and must
 * not get the rights that an audit needs.
 */
export const SENDER_ACCOUNT = { ...FACTS_ACCOUNT, name: 'postern-sender' } as const;

/** Lets a sender read the uid of kube-system, to make sure that it does not run in a copy of its cluster. */
export const UID_RULE = rule('', ['namespaces'], ['list'], ['kube-system']);

export const WATCH_VERBS = ['list', 'watch'];

/** A param or a look-up. Only a look-up has a `verb`. */
type Source = ParamScope & { readonly verb?: string };

/** The rules for one way of reading facts. */
export interface ReaderRules {
  verbsFor(source: Source): readonly string[];
  /** Lists the rules of the ClusterRole besides those for params and look-ups. */
  clusterRules(scope: FactsScope): readonly JsonObject[];
}

export const READER_RULES: Readonly<Record<'snapshot' | 'live', ReaderRules>> = {
  snapshot: {
    verbsFor: () => WATCH_VERBS,
    clusterRules: (scope) => [
      listsNamespaces(scope) ? rule('', ['namespaces'], WATCH_VERBS) : UID_RULE,
      ...(scope.access ? [rule(RBAC_GROUP, RBAC_RESOURCES, WATCH_VERBS)] : []),
    ],
  },
  live: {
    verbsFor: ({ name, verb }) => [verb ?? (name === undefined ? 'list' : 'get')],
    clusterRules: ({ namespaces, access }) => [
      ...(namespaces ? [rule('', ['namespaces'], ['get'])] : []),
      ...(access ? [rule('authorization.k8s.io', ['subjectaccessreviews'], ['create'])] : []),
    ],
  },
};

/** Builds the rule for reading a param or a look-up. */
export function sourceRule(source: Source, reader: ReaderRules): JsonObject {
  const names = source.name === undefined ? undefined : [source.name];
  return rule(apiGroupOf(source.apiVersion), [source.resource], reader.verbsFor(source), names);
}

/** Builds one rule of a Role or a ClusterRole. */
export function rule(
  apiGroup: string,
  resources: readonly string[],
  verbs: readonly string[],
  resourceNames?: readonly string[],
): JsonObject {
  return { apiGroups: [apiGroup], resources, verbs, ...(resourceNames && { resourceNames }) };
}
