/** A policy that keeps violators out, and by the way keeps the older ones from being deleted. */

import { groupResourceText } from '#engine/kubernetes';
import { covering, fieldsRead } from './coverage.ts';
import type { Trap, TrapPolicy } from './trap.ts';

const NULL_OBJECT = String.raw`(?:object == null|request\.operation == ["']DELETE["'])`;

/** The ways to say "the object, or on DELETE the old one". */
const EITHER_OBJECT = new RegExp(
  [
    String.raw`${NULL_OBJECT} \? oldObject : object\b`,
    String.raw`(?:object != null|request\.operation != ["']DELETE["']) \? object : oldObject\b`,
    String.raw`\[object, oldObject\]\.filter\((\w+), \1 != null\)`,
  ].join('|'),
  'g',
);

/** It lets an older violator be updated, and says nothing of its deletion. */
const IS_UPDATE = /request\.operation == ["']UPDATE["']/g;

/** An author who writes one of these has thought of deletions. */
const ASKS = /\bDELETE\b|\brequest\.operation\b|(?<![\w.])(?:object|oldObject) [!=]= null/;

export const blockedDeletion: Trap = {
  code: 'blocks-deletion',
  find: (policy) => {
    const bindings = policy.bindings.filter(({ validationActions }) => validationActions?.includes('Deny'));
    if (bindings.length === 0 || !judgesDeletionsAlike(policy)) return [];

    // A rule only for DELETE, or for UPDATE and DELETE, is meant to protect its objects.
    const denying = { ...policy, bindings };
    const [place] = resourcesOf(policy).flatMap((one) => {
      const path = covering(denying, one, 'CREATE') && covering(denying, one, 'DELETE');
      return path ? [path] : [];
    });
    if (!place) return [];
    return [
      {
        place: [...place, 'operations'],
        message:
          'the DELETE of an older object that breaks the rule is denied too: nobody can remove it, and its namespace stays Terminating',
        help: 'match only CREATE and UPDATE, unless the policy is meant to protect such objects',
      },
    ];
  },
};

/** A policy that reads only `object` fails on DELETE, which `null-object` reports. */
function judgesDeletionsAlike(policy: TrapPolicy): boolean {
  const text = policy.expressions.map(({ source }) => source.replace(/\s+/g, ' ')).join('\n');
  if (ASKS.test(text.replace(EITHER_OBJECT, '').replace(IS_UPDATE, ''))) return false;
  if (text.search(EITHER_OBJECT) >= 0) return true;

  // It forbids a whole kind, whatever the object and whoever the user.
  const verdicts = policy.expressions.filter(({ use }) => use !== 'matchCondition');
  return (
    fieldsRead(policy).length === 0 &&
    verdicts.every(({ source }) => /^(?:false)?$/.test(source.replace(IS_UPDATE, '').trim()))
  );
}

/** As `covering` takes them. */
function resourcesOf({ spec }: TrapPolicy): readonly string[] {
  const named = (spec.matchConstraints?.resourceRules ?? []).flatMap(({ apiGroups = [], resources = [] }) =>
    apiGroups.flatMap((group) => resources.map((entry) => ({ group, resource: entry.replace(/\/\*$/, '') }))),
  );
  return named.filter(({ resource }) => !resource.includes('/')).map(groupResourceText);
}
