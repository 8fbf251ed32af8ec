/** The severity and category of policies, by which reports are filtered. They change no verdict. */
import type { CompiledPolicies, PolicyClass } from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';

/**
 * Reads each policy's class, by its name. Of a mutating and a validating policy with one name, the validating one makes
 * the findings.
 */
export function classesIn(objects: readonly JsonObject[]): ReadonlyMap<string, PolicyClass> {
  const policies = ['MutatingAdmissionPolicy', 'ValidatingAdmissionPolicy'].flatMap((kind) =>
    objects.filter((one) => one['kind'] === kind),
  );
  return new Map(
    policies.map((policy) => {
      const annotation = (field: string): string => stringAt(policy, 'metadata', 'annotations', `postern/${field}`);
      const [severity, category] = [annotation('severity'), annotation('category')];
      return [stringAt(policy, 'metadata', 'name'), { ...(severity && { severity }), ...(category && { category }) }];
    }),
  );
}

/** Gives each validating policy the class that its manifest among `objects` has. */
export function withClasses(compiled: CompiledPolicies, objects: readonly JsonObject[]): CompiledPolicies {
  const classes = classesIn(objects);
  const validating = compiled.validating.map((policy) => {
    const found = classes.get(policy.name) ?? {};
    return Object.keys(found).length > 0 ? { ...policy, class: found } : policy;
  });
  return { ...compiled, validating };
}
