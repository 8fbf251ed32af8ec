/** Says whether an old engine can be uninstalled. */

import { someOf } from '#authoring/output';
import { allPolicies, type CompiledPolicies } from '#engine/policy';
import { unique } from '../kinds.ts';
import type { Settings } from '../kyverno/settings.ts';
import { type ReadObject, unbundledParams } from './enforced.ts';
import { type EngineName, engineOf } from './original.ts';
import type { OriginalStep } from './steps.ts';

/** Where the charts of the engines are usually installed. */
const NAMESPACES: Readonly<Record<EngineName, string>> = { Kyverno: 'kyverno', Gatekeeper: 'gatekeeper-system' };
/** Kyverno's chart also has the definitions of its reports. */
const REPORT_GROUP = /^(?:wgpolicyk8s|openreports)\.io\//;

/**
 * Says that an engine can be uninstalled, now or after its steps, or which objects must move first. Returns `undefined`
 * while it has an original that must stay: the steps then say why.
 */
export function uninstallAdvice(
  engine: EngineName,
  steps: readonly OriginalStep[],
  view: CompiledPolicies | undefined,
  { origin = '' }: Settings,
): string | undefined {
  const engineSteps = steps.filter(({ original }) => original.engine === engine);
  if (engineSteps.some(({ action }) => action !== 'delete')) return undefined;

  const read = view ? objectsReadIn(view) : [];
  const goesWithEngine = ({ apiVersion, namespace }: ReadObject): boolean =>
    engineOf(apiVersion) === engine ||
    namespace === NAMESPACES[engine] ||
    (engine === 'Kyverno' && (origin.startsWith(`${namespace}/`) || REPORT_GROUP.test(apiVersion)));
  if (read.some(goesWithEngine))
    return `keep ${engine} for now: postern's policies read ${formatObjects(read.filter(goesWithEngine))}, which would go with it. Copy a param among your policies, or move the object`;

  const advice =
    engineSteps.length === 0
      ? `${engine} has no policy left, and can be uninstalled. This warning ends when its CustomResourceDefinitions are gone`
      : `after these steps, ${engine} can be uninstalled`;
  const named = read.filter(({ name }) => name);
  return named.length === 0
    ? advice
    : `${advice}. Not checked: whether a chart that you remove also has ${formatObjects(named)}, which postern's policies read`;
}

function objectsReadIn(view: CompiledPolicies): readonly ReadObject[] {
  return allPolicies(view)
    .filter(({ bindings }) => bindings.length > 0)
    .flatMap((policy) => [...unbundledParams({ policy, set: view }), ...(policy.lookups ?? [])]);
}

function formatObjects(objects: readonly ReadObject[]): string {
  const names = objects.map(({ kind, namespace, name = '*' }) => `${kind} ${namespace ? `${namespace}/` : ''}${name}`);
  return someOf(unique(names), 'objects');
}
