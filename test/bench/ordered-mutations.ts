/** Mutations whose order matters, and that differ in their namespace selectors. */
import { type Manifest, manifestOf } from '#compiler/manifest';
import { inEnv, mutation } from '../support/fixtures/manifests.ts';

/** Each gives a Pod's containers a variable. Every third is only for namespaces with `env=prod`. */
export function orderedMutations(count: number): readonly Manifest[] {
  const objects = Array.from({ length: count }, (_, index) => {
    const variable = `Object.spec.containers.env{name: 'V${index}', value: 'on'}`;
    const containers = `object.spec.containers.map(c, Object.spec.containers{name: c.name, env: [${variable}]})`;
    const expression = `Object{spec: Object.spec{containers: ${containers}}}`;
    const spec = { mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }] };

    const name = `variable-${String(index).padStart(2, '0')}`;
    return mutation(name, undefined, { resources: ['pods'], spec, ...(index % 3 === 1 && inEnv('prod')) });
  });

  return JSON.parse(JSON.stringify(objects.flat())).flatMap((object) => manifestOf(object).documents);
}
