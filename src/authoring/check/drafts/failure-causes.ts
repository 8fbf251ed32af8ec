/**
 * Finds what in an object makes a check fail, so that a drafted exception can be limited to that: to some containers,
 * to their images, and to the values in its `allow`.
 *
 * The check's CEL text suggests the candidates. For containers and values, the object is then validated again without
 * them. The result becomes part of a `Violator`, which scopes.ts turns into the exception's limits.
 */
import { queryExpressions } from '#compiler/compile';
import { listsReadBy } from '#compiler/compile/exceptions/allowed-values.ts';
import { type CompiledPolicies, checkOf, checksOf, containersIn } from '#engine/policy';
import { withoutValues } from '#engine/policy/validating/pod-values.ts';
import { type JsonObject, stringAt } from '#engine/values';
import type { Violator } from '../results.ts';
import { type Failure, failingContainers, hasPassed, type Revalidate, readsContainers } from './failing-containers.ts';
import { podSpecOf, type Values } from './values.ts';

type Causes = Pick<Violator, 'allChecks' | 'containers' | 'images' | 'opensAllContainers' | 'values'>;

/** An image, with its repository in the group 1. A placeholder such as `${IMAGE}` does not match. */
const IMAGE = /^(\w[\w.:/-]*?)(?::[\w.-]+)?(?:@[\w:]+)?$/;

/** Returns a function that finds the containers, images and values behind a failure of one request. */
export function failureCauses(
  object: JsonObject | null,
  compiled: CompiledPolicies,
  revalidate: Revalidate,
): (failure: Failure) => Promise<Causes> {
  const containersOf = failingContainers(object, compiled, revalidate);
  const spec = podSpecOf(object);

  return async (failure) => {
    const policy = compiled.validating.find(({ name }) => name === failure.policy);
    if (!policy) return {};

    const expressions = policy.validations
      .filter((validation) => failure.check === undefined || checkOf(validation) === failure.check)
      .map(({ expression }) => expression);
    const query = queryExpressions(expressions, policy.variables);
    const containers = await containersOf(failure);
    const images = containers && query.selects('image') ? repositoriesOf(object, containers) : undefined;

    // `lists` are the keys of `allow` whose fields the check reads, such as `capabilities` or `hostPaths`.
    const lists = listsReadBy(query);
    let values: Values | undefined;
    if (spec && lists.length > 0) {
      const trial = await revalidate((given) => withoutListed(given, lists, containers));
      values = { spec, lists, areOnlyCause: hasPassed(trial, failure) };
    }

    return {
      allChecks: checksOf(policy),
      ...(containers && { containers }),
      ...(images && { images }),
      ...(values && { values }),
      ...(!containers && readsContainers(policy, failure.check) && { opensAllContainers: true }),
    };
  };
}

/**
 * Returns the image repositories of the named containers, or `undefined` if one has an image that an exception cannot
 * name.
 */
function repositoriesOf(object: JsonObject | null, names: readonly string[]): readonly string[] | undefined {
  const repositories = containersIn(object)
    .filter((container) => names.includes(stringAt(container, 'name')))
    .map((container) => IMAGE.exec(stringAt(container, 'image'))?.[1]);
  return repositories.every((repository) => repository !== undefined) ? repositories : undefined;
}

/**
 * Removes from the object the values that an `allow` with these `lists` would surely excuse, to test whether the check
 * passes without them. With `names`, those are the capabilities, host ports and mounts of these containers. Without,
 * they are all values of the lists, and a host path goes as a volume and not as a mount.
 */
function withoutListed(
  object: JsonObject | null,
  lists: Values['lists'],
  names: readonly string[] | undefined,
): JsonObject | null {
  return withoutValues(object, ({ list, containers, isMount }) => {
    if (!lists.includes(list)) return false;
    if (!names) return !isMount;

    const isOfContainer = isMount || list === 'capabilities' || list === 'hostPorts';
    return isOfContainer && names.includes(stringAt(containers[0], 'name'));
  });
}
