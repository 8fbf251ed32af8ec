/**
 * The types of an entry in a routing (routing.ts). An *entry* is a set of bindings that the function evaluates in one
 * call, together with the webhooks that send their requests.
 *
 * These values are stored as JSON, and a command reads routings that older versions have written. So a new field must
 * be optional, and an existing one must keep its name and meaning. The routing's id is a digest of that JSON.
 * src/fleet/operations/bundles/routings.ts stores it, and chooses the store format.
 */
import type { Phase } from '#engine/policy';
import type { Checks, Pair, Rule, Webhook, WebhookRule } from '#engine/webhook';
import { mayMatchClusterScoped } from './scopes.ts';
import type { MatchTerm } from './terms.ts';

export interface RoutingEntry {
  readonly phase: Phase;
  /** Says which bindings the function evaluates (`entryName`). */
  readonly name: string;
  /**
   * The entry gets at least the requests that pass its checks, meet one of its terms, and pass its prefilter. `checks`
   * are the namespace labels and the `authorizer` conditions that all its bindings require. Each of the `terms` is a
   * rule for resources and operations, with its selectors and conditions (terms.ts).
   */
  readonly checks: Checks;
  readonly terms: readonly MatchTerm[];
  /** The plain webhook, without a prefilter and without the address. Use `webhooksOf` for what is really installed. */
  readonly webhook: Omit<Webhook, 'clientConfig'>;
  /** The webhooks to install in place of `webhook`. Each takes the fields that it lacks from there. */
  readonly parts?: readonly EntryShard[];
  readonly prefilter?: Prefilter;
  /**
   * Set if an entry without a prefilter fails closed for only some of its requests: those that meet one of these terms
   * (unfiltered-parts.ts).
   */
  readonly closedTerms?: readonly MatchTerm[];
  /**
   * Access checks as CEL. An access check asks whether a user has a right, such as
   * `authorizer.group('').resource('pods').check('delete').allowed()`.
   *
   * The API server answers them for the function: each webhook is installed once for each combination of answers, with
   * match conditions for that combination. Its URL then *carries* the answers. With two checks, `access-01` says that
   * only the second is allowed, so the order of this list matters.
   */
  readonly carried?: readonly string[];
  readonly share?: Share;
  /** Set if it is for mutations of both failure policies (mixed-entries.ts). Only those with `Fail` fail closed. */
  readonly isMixed?: true;
}

/**
 * Marks one of several mutating entries that get disjoint requests, and so make one call together
 * (order/split-requests.ts).
 */
export interface Share {
  /** Equal for these entries. */
  readonly call: number;
  /** Which objects the entry gets, if namespace selectors split the requests. */
  readonly scope?: 'Namespaced' | 'Cluster';
  /** The entry follows that call, and runs only its policies with `reinvocationPolicy: IfNeeded` again. */
  readonly repeats?: true;
}

/**
 * One of the webhooks among which the requests of an entry are divided. It has no timeout of its own: all webhooks of a
 * routing share one, and timeouts.ts reads only that of the first entry.
 */
export interface EntryShard
  extends Required<Pick<Webhook, 'name' | 'failurePolicy'>>,
    Pick<Webhook, 'matchConditions' | 'namespaceSelector' | 'objectSelector'> {
  /** The rules of a shard, which has only some of the entry's resources. */
  readonly rules?: readonly WebhookRule[];
  /** Set if it is in the second mutating configuration, which runs after the webhooks of others. */
  readonly isLate?: true;
  /** Set for the open webhook of a mixed entry, and for the closed one that follows it (mixed-entries.ts). */
  readonly role?: 'guarded' | 'guard';
  /** Set if a request can go to both a closed and an open webhook. It lets the function count each decision once. */
  readonly pair?: Pair;
}

/**
 * Records what an entry's filtered webhooks were made for, so that covers.ts and outage.ts can compare that with later
 * policies. Bindings are named by `BindingSubject.digest`.
 */
export interface Prefilter {
  /** All bindings whose requests the webhooks send, in any of the routing's revisions. */
  readonly bindings: readonly string[];
  /** Those whose requests are refused in an outage. */
  readonly closing: readonly string[];
  /** Those that also send compliant requests, each with the reason. */
  readonly unfiltered: Readonly<Record<string, string>>;
  /** How exact the filter is. Absent in store format 3, whose closed webhook gets more requests than violators. */
  readonly exact?: Exactness;
}

/** Records what the closed webhook, the one with `failurePolicy: Fail`, refuses in an outage. */
export interface Exactness {
  /** The names of the bindings in `closing`, by digest. */
  readonly names: Readonly<Record<string, string>>;
  /** The key from `exceptionDigests` of each exception that the closed webhook leaves out. */
  readonly exceptions: readonly string[];
  /**
   * Set if the closed webhook leaves out more than the exceptions say: all `containers` of their workloads. A routing
   * of 0.17.0 or older can also leave out their whole `namespaces`, or their whole `policies`.
   */
  readonly widened?: 'containers' | 'namespaces' | 'policies';
  /** The keys of the exceptions that the closed webhook could not hold. An outage refuses their workloads. */
  readonly leftOut?: readonly string[];
}

/**
 * Counts how often each webhook of an entry is installed: once for each combination of answers to its access checks.
 */
export function countWebhookCopies({ carried = [] }: RoutingEntry): number {
  return 2 ** carried.length;
}

/** Returns a webhook's rules, with the default scope `*` filled in. */
export function scopedRules({ rules = [] }: Pick<Webhook, 'rules'>): readonly Rule[] {
  return rules.map((rule) => ({ ...rule, scope: rule.scope ?? '*' }));
}

/**
 * Returns the webhooks of an entry: its parts if it has any, and otherwise its plain webhook. generate.ts installs each
 * of them `countWebhookCopies` times.
 */
export function webhooksOf({
  webhook,
  parts,
}: RoutingEntry): readonly (RoutingEntry['webhook'] & Pick<EntryShard, 'isLate' | 'pair' | 'role'>)[] {
  return parts?.map((part) => ({ ...webhook, ...part })) ?? [webhook];
}

/**
 * Gives `scope: Namespaced` to each rule of an entry's webhooks whose resources are all built in and namespaced. They
 * match the same requests, but GKE reports a webhook with the scope `*` as unsafe for the control plane.
 */
export function withNamespacedScopes(entry: RoutingEntry): RoutingEntry {
  const narrowRule = (rule: WebhookRule): WebhookRule =>
    mayMatchClusterScoped({ scope: '*', ...rule }) ? rule : { ...rule, scope: 'Namespaced' };
  const narrow = <Webhook extends { readonly rules?: readonly WebhookRule[] }>(webhook: Webhook): Webhook =>
    webhook.rules ? { ...webhook, rules: webhook.rules.map(narrowRule) } : webhook;

  return { ...entry, webhook: narrow(entry.webhook), ...(entry.parts && { parts: entry.parts.map(narrow) }) };
}
