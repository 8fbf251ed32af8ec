/** What is known of the kinds of objects: the built-in ones, and those of CustomResourceDefinitions. */
import { createIntake, type FindStoredObjects, type Intake } from '#authoring/intake';
import { DEFAULT_VERSION, type ExactVersion, minorOf } from '#engine/kubernetes';
import { type CompiledPolicies, decidingVersion, statedVersion } from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';
import { boundRules, type Guess, guessResource } from './resource-names.ts';

export interface Kinds {
  readonly version: ExactVersion;
  /** The cluster's own minor version, which can be older: 31. */
  readonly minor: number;
  /** The cluster is newer than postern's types, so a field that those lack may exist. */
  readonly keepsUnknownFields: boolean;
  /** The resource of a kind that is not built in. */
  custom(group: string, kind: string): { readonly resource: string; readonly namespaced: boolean } | undefined;
  /** The same for a kind without a definition. */
  guess(group: string, kind: string, hasNamespace: boolean): Guess;
  readonly intake: Intake;
  /** Called for a field that postern's types lack. Without it such a manifest is refused, as `kubectl apply` does. */
  readonly onUnknownField?: (manifest: JsonObject, warning: string) => void;
}

/** `<apiVersion>/<kind>` */
export function typeOf(object: JsonObject): string {
  return `${stringAt(object, 'apiVersion')}/${stringAt(object, 'kind')}`;
}

function isDefinition(object: JsonObject): boolean {
  return stringAt(object, 'kind') === 'CustomResourceDefinition';
}

/** The kinds that a cluster with some policies has. `objects` are manifests; the CustomResourceDefinitions among them count. */
export function clusterKindsFor(
  compiled: Partial<CompiledPolicies>,
  objects: readonly JsonObject[] = [],
  lookup?: FindStoredObjects,
): Kinds {
  const { customResources, kubernetes = DEFAULT_VERSION } = compiled;
  const rules = boundRules(compiled);
  const definitions = objects.filter(isDefinition);
  const minor = minorOf(statedVersion(compiled).kubernetes ?? kubernetes);
  const keepsUnknownFields = minor > minorOf(kubernetes);
  return {
    version: kubernetes,
    minor,
    keepsUnknownFields,
    custom: (group, kind) => {
      const known = customResources?.find((one) => one.group === group && one.kind === kind);
      if (known) return known;
      const names = definitions.find(
        (one) => stringAt(one, 'spec', 'group') === group && stringAt(one, 'spec', 'names', 'kind') === kind,
      );
      return (
        names && {
          resource: stringAt(names, 'spec', 'names', 'plural'),
          namespaced: stringAt(names, 'spec', 'scope') !== 'Cluster',
        }
      );
    },
    guess: (group, kind, hasNamespace) => guessResource(rules, group, kind, hasNamespace),
    intake: createIntake(decidingVersion(compiled), { definitions, lookup, keepsUnknownFields }),
  };
}
