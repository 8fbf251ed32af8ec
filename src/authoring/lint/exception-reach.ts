/** Exceptions that cover less than they seem to, or for longer. */

import { someOf } from '#authoring/output';
import { couldMatch } from '#authoring/simulate';
import { type PolicyDocument, queryExpressions } from '#compiler/compile';
import { listsReadBy } from '#compiler/compile/exceptions/allowed-values.ts';
import type { Diagnostic } from '#engine/diagnostics';
import { type CompiledPolicies, type CompiledValidatingPolicy, checkOf, exceptsCheck } from '#engine/policy';
import { groupBy, isList, type JsonObject, objectAt, valueAt } from '#engine/values';
import { otherDenials } from './other-denials.ts';

type Finding = Pick<Diagnostic, 'code' | 'message'> & { readonly field: string; readonly help: string };

export function exceptionReach(
  documents: readonly PolicyDocument[],
  compiled: CompiledPolicies,
): readonly Diagnostic[] {
  const exceptions = new Map(compiled.exceptions?.map((exception) => [exception.name, exception]));

  return documents.flatMap((document) => {
    const exception = document.kind === 'Exception' ? exceptions.get(document.name) : undefined;
    if (!exception) return [];

    const policies = compiled.validating.filter(({ name }) => exception.policies.includes(name));
    const allow = objectAt(document.object, 'spec', 'allow');
    const findings = [
      ...policies.flatMap((policy) =>
        allow ? allowFindings(allow, compiled, policy, (check) => exceptsCheck(exception, policy.name, check)) : [],
      ),
      ...(valueAt(document.object, 'spec', 'images') ? policies.flatMap(imageFindings) : []),
    ];
    return findings.map(
      ({ field, message, ...finding }): Diagnostic => ({
        ...finding,
        severity: 'warning',
        message: `exception \`${exception.name}\` ${message}`,
        span: document.span(['spec', field]),
      }),
    );
  });
}

function allowFindings(
  allow: JsonObject,
  compiled: CompiledPolicies,
  policy: CompiledValidatingPolicy,
  isExcepted: (check: string) => boolean,
): readonly Finding[] {
  const hasValues = (list: string): boolean => isList(allow[list]) && allow[list].length > 0;
  const checks = groupBy(policy.validations, checkOf);

  return [...checks]
    .filter(([check]) => isExcepted(check))
    .flatMap(([check, validations]) => {
      const expressions = validations.map(({ expression }) => expression);
      const lists = listsReadBy(queryExpressions(expressions, policy.variables));
      const subject = checks.size > 1 ? `the check \`${check}\` of \`${policy.name}\`` : `\`${policy.name}\``;

      if (!lists.some(hasValues))
        return {
          code: 'allow-without-check',
          field: 'allow',
          message: `can cover nothing in ${subject}, which reads none of its values`,
          help: 'list the values that it denies, or move it to an exception without `allow`',
        };

      const { deniesBarePod, fields } = otherDenials(compiled, policy, check, Object.keys(allow));
      if (!deniesBarePod && fields.length === 0) return [];

      const names = [...new Set(fields.map(shortName))];
      const others = deniesBarePod ? 'denies a Pod without them' : `tests ${someOf(names, 'fields')}`;
      return {
        code: 'allow-in-wide-check',
        field: 'allow',
        message: `excuses only its values, and ${subject} also ${others}`,
        help: '`postern check --context` shows whether its workloads need more. To end this warning, split the check',
      };
    });
}

/** `hostPath` for `spec.volumes.hostPath.path`, and `privileged` for `spec.containers.securityContext.privileged`. */
function shortName(path: string): string {
  const [name = path] = path
    .split('.')
    .filter((part) => !/^(?:spec|volumes|ports|securityContext|\w*[cC]ontainers)$/.test(part));
  return name;
}

function imageFindings({ name, matchConstraints }: CompiledValidatingPolicy): readonly Finding[] {
  const judgesPods = (operation: string): boolean =>
    (matchConstraints?.resourceRules ?? []).some((rule) => {
      const resources = rule.resources?.filter((resource) => !/\/[^*]/.test(resource)) ?? [];
      return (
        [operation, '*'].some((listed) => rule.operations?.includes(listed)) &&
        couldMatch([{ ...rule, resources }], '', 'pods')
      );
    });
  if (!judgesPods('CREATE') || judgesPods('UPDATE')) return [];

  return [
    {
      code: 'images-without-update',
      field: 'images',
      message: `does not end with \`kubectl set image\`, because \`${name}\` does not judge updates of Pods`,
      help: 'let the policy match UPDATE of `pods`, or limit the exception with `namespaces`, `objects` and `containers` instead',
    },
  ];
}
