/** Points at what keeps a binding from being filtered. */

import { offsetToRange, type PolicyDocument } from '#compiler/compile';
import { FOR_ADDED_KINDS, NO_ROOM } from '#compiler/prefilter';
import {
  filterIn,
  PREFILTER_SINCE,
  planRouting,
  type RoutingOptions,
  subjectsOf,
  UNFILTERED_EFFECT,
} from '#compiler/webhook';
import { type Diagnostic, spanAt } from '#engine/diagnostics';
import { fieldText, minorOf } from '#engine/kubernetes';
import { allPolicies, type CompiledPolicies, viewOf, withoutGroups } from '#engine/policy';
import { groupsOf, stringifyJson } from '#engine/values';

/**
 * A cluster that gets a prefilter. Without `labels` it stands for any cluster, and has every binding. With
 * `skipsFilters`, its webhooks are not compiled, which takes most of the time, so a lack of room is not found.
 */
export interface FilteringCluster extends Pick<RoutingOptions, 'failClosed' | 'excludedNamespaces' | 'skipsFilters'> {
  readonly kubernetes: string;
  readonly name?: string;
  readonly labels?: Readonly<Record<string, string>>;
}

/** Each finding stands once, however many clusters have it. `now` decides which exceptions hold. */
export function lintUnfilteredBindings(
  documents: readonly PolicyDocument[],
  compiled: CompiledPolicies,
  clusters: readonly FilteringCluster[],
  now: number,
): readonly Diagnostic[] {
  const plans = clusters.map(({ name = '', labels, ...options }) => ({
    view: viewOf(labels ? compiled : withoutGroups(compiled), { cluster: name, labels: labels ?? {}, now }),
    options,
  }));
  // A prefilter takes seconds to compile, and most clusters of a fleet have the same one.
  const distinct = groupsOf(plans, ({ view, options }) => JSON.stringify([options, contentOf(view)]));
  const found = distinct.flatMap(([{ view, options }]) => unfilteredIn(documents, view, options));
  return groupsOf(found, ({ message }) => message).map(([first]) => first);
}

/** What tells two views of one bundle apart. */
function contentOf({ validating, mutating, params, activeExceptions = [] }: CompiledPolicies): unknown {
  const bindings = allPolicies({ validating, mutating }).flatMap((policy) => policy.bindings.map(({ name }) => name));
  return [bindings, stringifyJson(params), activeExceptions.map(({ name }) => name)];
}

function unfilteredIn(
  documents: readonly PolicyDocument[],
  view: CompiledPolicies,
  options: Omit<FilteringCluster, 'name' | 'labels'>,
): readonly Diagnostic[] {
  const { entries, excluded } = planRouting([view], { ...options, prefilter: true, splitsVersions: true }).routing;
  // A cluster that is too old has no prefilter at all, and `sync` says that.
  const withoutFilter = options.skipsFilters || minorOf(options.kubernetes) < PREFILTER_SINCE ? undefined : NO_ROOM;
  return entries
    .flatMap((entry) => subjectsOf(entry, view, excluded).map((subject) => ({ entry, subject })))
    .flatMap(({ entry, subject }): readonly Diagnostic[] => {
      const { policy, binding } = subject;
      const { obstacle } = filterIn(entry, subject, view, options.kubernetes);
      const reason = obstacle?.name ?? (entry.prefilter ? entry.prefilter.unfiltered[subject.digest] : withoutFilter);
      const kind = `${'mutations' in policy ? 'Mutating' : 'Validating'}AdmissionPolicy`;
      const document = documents.find((one) => one.kind === kind && one.name === policy.name);
      if (reason === undefined || !document) return [];
      const { path = ['metadata', 'name'], offset } = obstacle?.place ?? {};
      const text = offset === undefined ? undefined : document.text(path);
      const { start, end } = offsetToRange(text?.text ?? '', offset);
      const hasOtherChecks = ('mutations' in policy ? policy.mutations : policy.validations).length > 1;
      const isOfOneCheck = obstacle && hasOtherChecks && reason !== FOR_ADDED_KINDS;
      const advice = isOfOneCheck ? '; move this check into a policy of its own' : '';
      return [
        {
          severity: 'warning',
          code: 'not-filtered',
          message: `the binding \`${binding.name}\` is not filtered, because ${reason}`,
          help: `${UNFILTERED_EFFECT}${advice}`,
          field: fieldText(path),
          span: text ? spanAt(text, start, end) : document.span(path),
        },
      ];
    });
}
