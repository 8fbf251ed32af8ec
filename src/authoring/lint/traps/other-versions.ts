/** A mutation that matches a built-in kind in a version that it does not name. The API server cannot convert its patch. */
import {
  apiVersionOf,
  BUILTIN_RESOURCES,
  type MatchResources,
  type NamedRule,
  resourceCovers,
} from '#engine/kubernetes';
import { EVENT_GROUPS } from '#engine/webhook';
import type { Trap } from './trap.ts';

type BuiltinResource = (typeof BUILTIN_RESOURCES)[number];

/** A version in which clients can send a resource, and the rule that matches it only as an equivalent. */
export interface UnnamedVersion {
  readonly sent: BuiltinResource;
  readonly rule: NamedRule;
}

/** The resources that a cluster serves in several versions, such as autoscalers, by pairs of them. */
const EQUIVALENTS = BUILTIN_RESOURCES.flatMap((named) =>
  BUILTIN_RESOURCES.filter((sent) => sent !== named && isSameResource(named, sent)).map((sent) => ({ named, sent })),
);

function isSameResource(first: BuiltinResource, second: BuiltinResource): boolean {
  if (first.resource !== second.resource) return false;
  return first.group === second.group || [first, second].every(({ group }) => EVENT_GROUPS.includes(group));
}

/** Lists the versions for which a mutation with these constraints fails with `unknown conversion`. */
export function unnamedVersions({ matchPolicy, resourceRules = [] }: MatchResources = {}): readonly UnnamedVersion[] {
  if (matchPolicy === 'Exact') return [];

  return EQUIVALENTS.flatMap(({ named, sent }) => {
    const rule = resourceRules.find((candidate) => names(candidate, named));
    return rule && !resourceRules.some((candidate) => names(candidate, sent)) ? [{ sent, rule }] : [];
  });
}

function names({ apiGroups = [], apiVersions = [], resources = [] }: NamedRule, row: BuiltinResource): boolean {
  const has = (values: readonly string[], value: string): boolean => values.includes('*') || values.includes(value);
  return (
    has(apiGroups, row.group) &&
    has(apiVersions, row.version) &&
    resources.some((entry) => resourceCovers(entry, row.resource, ''))
  );
}

export const refusedVersion: Trap = {
  code: 'unknown-conversion',
  find: ({ document, spec }) => {
    if (document.kind !== 'MutatingAdmissionPolicy' || spec.failurePolicy === 'Ignore') return [];

    return unnamedVersions(spec.matchConstraints).map(({ sent, rule }) => ({
      place: ['spec', 'matchConstraints', 'resourceRules', spec.matchConstraints?.resourceRules?.indexOf(rule) ?? 0],
      message: `this mutation refuses each ${sent.kind} that a client sends as ${apiVersionOf(sent)}, with \`unknown conversion\``,
      help: 'name that version too if the policy uses only fields that both have, or set `matchPolicy: Exact` to admit it without the patch',
    }));
  },
};
