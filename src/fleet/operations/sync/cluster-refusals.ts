/** Finds the requests that a change makes one cluster refuse although they comply. */
import { type ClusterReader, hasCode } from '#cluster-client';
import { policyText } from '#compiler/compile/warnings/certain-failures.ts';
import { findRefusedResources, type RefusedResource } from '#compiler/compile/warnings/refused-resources.ts';
import { InputError } from '#engine/diagnostics';
import { allPolicies, type CompiledPolicies, type CompiledPolicy } from '#engine/policy';
import { groupBy } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';
import { isSecret, type ParamScope, paramScopeOf } from '#runtime/facts';
import { paramQuery } from '#snapshots';
import { reasonOf } from '../publish/failing-policies.ts';
import { listMatchedRequests } from '../publish/matched-requests.ts';
import { optInOf, type Reach, selectsMore, selectsNothing, servesRequests } from './reach.ts';

/** What decides whether a cluster refuses a request. */
export interface Enforcement {
  /** The cluster's view of its bundle. */
  readonly view: CompiledPolicies;
  readonly failClosed: boolean;
}

export interface Refusal {
  /** A sentence with the policy, the cause and the fix. */
  readonly text: string;
  /** False if it depends on a param that could not be looked up, or on a resource that the cluster does not serve. */
  readonly isCertain: boolean;
  /** Set if its cause is that nobody renews the cluster's facts. */
  readonly isUnrenewed?: true;
}

const ONCE_SERVED = 'once the cluster serves its resources, ';

/**
 * Lists the policies that refuse all requests for a resource in `after`, and in none of `before`. `cluster` is absent if
 * it cannot be read, and then counts as serving each resource.
 */
export async function findNewErrors(
  before: readonly Enforcement[],
  after: Enforcement,
  cluster: ClusterReader | undefined,
): Promise<readonly Refusal[]> {
  const refusals: Refusal[] = [];

  for (const policy of allPolicies(after.view)) {
    const refused = await newlyRefusedBy(policy, before, after, cluster);
    const served = await keepServed(refused, policy, cluster);
    const unserved = refused.filter((refusal) => !served.includes(refusal) && requestsFor(refusal, policy).length > 0);

    for (const text of errorTexts(policy, served)) refusals.push({ text, isCertain: true });
    for (const text of errorTexts(policy, unserved)) refusals.push({ text: ONCE_SERVED + text, isCertain: false });
  }
  return refusals;
}

/** Formats one sentence for each reason. */
function errorTexts(policy: CompiledPolicy, refused: readonly RefusedResource[]): readonly string[] {
  return [...groupBy(refused, reasonOf)].map(([reason, group]) => {
    const resources = [...new Set(group.map(({ resource }) => resource))];
    return `${policyText(policy)} would refuse every request for ${resources.join(', ')} that it applies to, because ${reason}`;
  });
}

/** Leaves out what the policy has refused before. A policy that is gone and had the same error is its former name. */
async function newlyRefusedBy(
  policy: CompiledPolicy,
  before: readonly Enforcement[],
  after: Enforcement,
  cluster: ClusterReader | undefined,
): Promise<readonly RefusedResource[]> {
  let refused = refusedBy(policy, after);
  if (refused.length === 0) return [];

  const names = new Set(allPolicies(after.view).map(policyText));
  for (const state of before) {
    for (const former of allPolicies(state.view)) {
      const hasSameName = policyText(former) === policyText(policy);
      if (!hasSameName && names.has(policyText(former))) continue;

      const isSame = (known: RefusedResource, { resource, message }: RefusedResource): boolean =>
        known.resource === resource && (hasSameName || known.message === message);
      const known = await keepServed(refusedBy(former, state), former, cluster);
      refused = refused.filter((refusal) => !known.some((other) => isSame(other, refusal)));
    }
  }
  return refused;
}

function refusedBy(policy: CompiledPolicy, { view, failClosed }: Enforcement): readonly RefusedResource[] {
  return findRefusedResources(policy, view).filter(({ isUndecided }) => failClosed || !isUndecided);
}

/** Keeps the resources for which the cluster can send a request to `policy`. */
async function keepServed(
  refused: readonly RefusedResource[],
  policy: CompiledPolicy,
  cluster: ClusterReader | undefined,
): Promise<readonly RefusedResource[]> {
  const served: RefusedResource[] = [];

  for (const refusal of refused) if (await servesRequests(cluster, requestsFor(refusal, policy))) served.push(refusal);
  return served;
}

function requestsFor({ resource }: RefusedResource, policy: CompiledPolicy): Reach['requests'] {
  return listMatchedRequests(policy, policy.bindings).filter(({ entry }) => entry === resource);
}

/** A param that the cluster must have, or else a binding refuses every request. */
interface RequiredParam {
  readonly policy: string;
  readonly binding: string;
  readonly param: ParamScope;
  readonly reach: Reach;
  /** Present if it applies only to objects with a label. */
  readonly optIn: string | undefined;
}

/**
 * Lists the bindings that lack their param in `after`, and in none of `before`. It asks the cluster only for a param
 * that a binding did not need from it before, or now needs for other requests. `cluster` is absent if it cannot be read.
 * `excluded` are the namespaces that its webhooks leave out.
 */
export async function findLostParams(
  before: readonly Enforcement[],
  after: Enforcement,
  cluster: ClusterReader | undefined,
  excluded: readonly string[],
): Promise<readonly Refusal[]> {
  const requiredBefore = before.flatMap(({ view }) => listRequiredParams(view));
  const requiredAfter = listRequiredParams(after.view);
  const gone = requiredBefore.filter((old) => !requiredAfter.some((required) => hasSameNames(old, required)));
  const refusals: Refusal[] = [];

  for (const required of requiredAfter) {
    const { policy, binding, param, reach, optIn } = required;
    const former = [
      ...requiredBefore.filter((old) => hasSameNames(old, required)),
      ...gone.filter((old) => isRenamed(old, required)),
    ];
    const withSameParam = former.filter((other) => canonicalJson(other.param) === canonicalJson(param));
    if (withSameParam.some((other) => canonicalJson(other.reach) === canonicalJson(reach))) continue;

    const presence = await lookFor(param, cluster);
    if (presence === 'present' || (presence === 'unknown' && withSameParam.length > 0)) continue;
    if (reach.requests.length === 0) continue;
    const isServed = await servesRequests(cluster, reach.requests);

    // The param of a new opt-in can come with the first object that has the label.
    const isNewOptIn = optIn !== undefined && !before.some(({ view }) => hasBinding(view, policy, binding, optIn));
    const isCertain =
      cluster !== undefined &&
      isServed &&
      presence === 'absent' &&
      !isNewOptIn &&
      !(await selectsNothing(cluster, reach, excluded)) &&
      (await harmsMore(cluster, former, reach));
    const cause =
      presence === 'absent'
        ? `because neither the cluster nor the files that its labels select have ${paramText(param)}; check its labels and \`postern/clusters\`, or create the param`
        : `unless the cluster has ${paramText(param)}, which is not among the files that its labels select`;
    const text = `binding ${binding} would refuse every request that it applies to, ${cause}`;
    refusals.push({ text: isServed ? text : ONCE_SERVED + text, isCertain });
  }
  return refusals;
}

function hasSameNames(old: RequiredParam, required: RequiredParam): boolean {
  return old.policy === required.policy && old.binding === required.binding;
}

/** Whether a binding that is gone applied to the same objects, whatever it, its policy and its param were called. */
function isRenamed(old: RequiredParam, required: RequiredParam): boolean {
  return old.optIn === required.optIn && canonicalJson(old.reach) === canonicalJson(required.reach);
}

/** Whether a view has this binding of a policy, or its opt-in under another name. */
function hasBinding(view: CompiledPolicies, policy: string, binding: string, optIn: string): boolean {
  return allPolicies(view).some((other) =>
    other.bindings.some(({ name, matchResources }) => {
      const hasSameName = policyText(other) === policy && name === binding;
      return hasSameName || optInOf([other.matchConstraints, matchResources]) === optIn;
    }),
  );
}

/** Whether a binding without its param selects a namespace of the cluster in which no `former` state has refused. */
async function harmsMore(cluster: ClusterReader, former: readonly RequiredParam[], reach: Reach): Promise<boolean> {
  for (const other of former) {
    const hasRefused =
      (await lookFor(other.param, cluster)) === 'absent' && (await servesRequests(cluster, other.reach.requests));
    if (hasRefused && !(await selectsMore(cluster, other.reach, reach))) return false;
  }
  return true;
}

/**
 * k8s: a missing param is an error of the binding, so it denies whatever the binding's actions and the policy's
 * conditions are. A param in each request's own namespace is left out: it denies only in the namespaces without one.
 */
function listRequiredParams(view: CompiledPolicies): readonly RequiredParam[] {
  return allPolicies(view)
    .filter(({ failurePolicy }) => failurePolicy !== 'Ignore')
    .flatMap((policy) =>
      policy.bindings.flatMap((binding) => {
        const { name, paramRef, matchResources } = binding;
        const param = paramRef?.parameterNotFoundAction === 'Deny' && paramScopeOf(view, policy.paramKind, paramRef);
        if (!param || (param.namespaced && param.namespace === undefined)) return [];

        const requests = listMatchedRequests(policy, [binding]);
        const matches = [policy.matchConstraints, matchResources];
        const reach = { requests, selectors: matches.flatMap((match) => match?.namespaceSelector ?? []) };
        return [{ policy: policyText(policy), binding: name, param, reach, optIn: optInOf(matches) }];
      }),
    );
}

async function lookFor(
  param: ParamScope,
  cluster: ClusterReader | undefined,
): Promise<'present' | 'absent' | 'unknown'> {
  // A plan has no reason to read a Secret, and its account has no right to.
  if (!cluster || isSecret(param)) return 'unknown';

  try {
    return (await cluster.list(paramQuery(param))).length > 0 ? 'present' : 'absent';
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    return hasCode(error, 'not-served') ? 'absent' : 'unknown';
  }
}

/** Formats a param, as in "the ConfigMap `shop/limits`". */
function paramText({ kind, namespace, name, selector }: ParamScope): string {
  if (name !== undefined) return `the ${kind} \`${namespace === undefined ? name : `${namespace}/${name}`}\``;

  const labels = selector ? ` with the labels \`${selector}\`` : '';
  return `a ${kind}${labels}${namespace === undefined ? '' : ` in \`${namespace}\``}`;
}
