/** Templates in Rego with their constraints, and what the import makes of them. */

import { manifestOf } from '#compiler/manifest';
import type { Outcome } from '#engine/policy';
import { type JsonObject, objectAt } from '#engine/values';
import { translate } from '#importer/translate.ts';
import { document } from './documents.ts';

export interface Constraint {
  /** Each `group/Kind`. Pods by default. */
  readonly kinds?: readonly string[];
  readonly parameters?: JsonObject;
  readonly libs?: readonly string[];
  readonly version?: 'v0' | 'v1';
}

/** `rules` follow the line `package rules`, so their first line is line 2. */
export function regoDocuments(rules: string, constraint: Constraint = {}): readonly JsonObject[] {
  const { kinds = ['/Pod'], parameters = {}, libs = [], version } = constraint;
  const source = { rego: `package rules\n${rules}`, libs };
  const target = version ? { code: [{ engine: 'Rego', source: { ...source, version } }] } : source;
  const match = {
    kinds: kinds.map((name) => ({ apiGroups: name.split('/').slice(0, 1), kinds: name.split('/').slice(1) })),
  };
  return [
    {
      ...document('templates.gatekeeper.sh/v1', 'ConstraintTemplate', ''),
      spec: { crd: { spec: { names: { kind: 'Rules' } } }, targets: [target] },
    },
    { ...document('constraints.gatekeeper.sh/v1beta1', 'Rules', ''), spec: { match, parameters } },
  ];
}

export interface Imported {
  /** Why it is left out. */
  readonly refusal: string | undefined;
  readonly notes: readonly string[];
  /** Of the policy. */
  readonly spec: JsonObject | undefined;
}

export function imported(documents: readonly JsonObject[]): Imported {
  const [entry] = translate(documents.flatMap((one) => manifestOf(one).documents));
  return {
    refusal: entry?.refusal?.message,
    notes: entry?.notes ?? [],
    spec: objectAt(entry?.policies[0]?.policy, 'spec'),
  };
}

/** Sorted, and without repeats. An expression that fails gives `error: …`. */
export function messagesOf({ decisions }: Outcome): readonly string[] {
  const messages = decisions.flatMap(({ action, message }) =>
    action === 'Error' || message.includes('resulted in error') ? [`error: ${message}`] : message.split('; '),
  );
  return [...new Set(messages)].sort();
}
