/**
 * What `check` finds: for each object a verdict, or the reason why it was skipped. To *judge* an object is to predict
 * what the policies would say to it.
 *
 * Results pass between threads, so they must stay plain data. `-o json` prints each `ObjectFinding` and `FileLine` as
 * it is, and the values of `result` and `severity`. Users' scripts rely on those names and values.
 */

import type { ExitCode } from '#authoring/output';
import type { EvaluationError } from '#authoring/simulate';
import type { DiffOperation } from '#engine/jsonpatch';
import { type Decision, notedExceptions } from '#engine/policy';
import { type JsonObject, stringAt, withBareNumbers } from '#engine/values';
import type { DraftName } from './drafts/names.ts';
import type { Values } from './drafts/values.ts';

export interface FileLine {
  readonly file: string;
  readonly line: number;
  /** The kustomization that has rendered the object of this file. Several can share one base. */
  readonly kustomization?: string;
}

/**
 * Why an install does not deploy a document.
 *
 * - `upgrade`: a chart renders it in this form only on an upgrade.
 * - `unused`: it is in the folder of a chart or a kustomization that does not use it.
 * - `unused-part`: the same, but it is less than a whole object, in a file that is named like a patch or like values.
 */
export type UndeployedRole = 'upgrade' | 'unused' | 'unused-part';

/** What is known of the object to which a manifest is applied. At least one field is set. */
export interface Previous {
  /** The object as a cluster has it, with its mutations. */
  readonly stored?: JsonObject | undefined;
  /** The manifest that was applied last. */
  readonly manifest?: JsonObject | undefined;
}

/** An object, and the request in which it is judged. Variables of this type are called `subject`. */
export interface ObjectToJudge {
  readonly object: JsonObject;
  /** The object that `object` replaces. Without this and `previous`, the object is new. */
  readonly oldObject?: JsonObject;
  /** Set if `object` is a manifest that is merged into an existing object. `oldObject` takes precedence. */
  readonly previous?: Previous;
  readonly isDeleted?: true;
  /** A request in the form of a test case. Only this one is judged, and `object` just gives the result its name. */
  readonly request?: JsonObject;
  /** Placeholders for the Namespaces that the parser may have lost from its document. */
  readonly lostNamespaces?: readonly JsonObject[];
  /** Why an install does not deploy it. */
  readonly role?: UndeployedRole;
  /** Where it is written; absent for objects of a cluster. */
  readonly place?: FileLine;
  /** For a custom workload, the line of each Pod template in the file of `place`, by the template's path. */
  readonly templateLines?: Readonly<Record<string, number>>;
  /** The resource that listed the object, if it is from a cluster. */
  readonly resource?: string;
  /** The namespace from `--namespace`, Flux or Argo CD. With `isRequired`, an object that names another is refused. */
  readonly target?: { readonly namespace: string; readonly isRequired: boolean };
}

/** The result of an object that was judged, and not skipped. */
export interface Judged {
  /** The object's kind and name, such as `Deployment shop/web`. */
  readonly name: string;
  /** Its `object` has only the type, name, namespace and uid, so that results take little memory. */
  readonly subject: Pick<ObjectToJudge, 'object' | 'place'>;
  readonly result: 'denied' | 'warned' | 'audited' | 'allowed' | 'undecided' | 'not checked' | 'depends on the writer';
  readonly findings: readonly ObjectFinding[];
  /**
   * The checks that it passes only because of an imported PolicyException, with the action `Excepted`. They are not in
   * `findings`, because the cluster neither warns of them nor audits them.
   * For text output, `separateExcepted` adds the warnings and audits that an Exception allows.
   */
  readonly excepted?: readonly ObjectFinding[];
  /** What exceptions would have to name, for the findings that none covers yet. Only for drafts. */
  readonly violators?: readonly Violator[];
  /** Set for a role or binding that the API server creates and repairs itself. */
  readonly isBootstrapped?: true;
  /** Set if nothing says the object's namespace, and the verdict can depend on it. */
  readonly assumedNamespace?: string;
  /** A line for each part of a custom object that was not checked, such as its Pods. They do not change `result`. */
  readonly notes?: readonly string[];
  /** Lines for standard error, such as one for each warning that the API server would drop. */
  readonly hints?: readonly string[];
  /** Where the evaluation has failed. No report has them. */
  readonly errors?: readonly EvaluationError[];
  /** What mutations change in the object. */
  readonly patch?: readonly DiffOperation[];
  /** The same for the objects that controllers would create for it, if they change. */
  readonly dependentPatches?: readonly DependentPatch[];
}

export interface DependentPatch {
  /** The kind of the object that a controller would create, such as `Pod` or `Job`. */
  readonly dependent: string;
  readonly patch: readonly DiffOperation[];
}

/**
 * One failed check of one object, with what an exception for it has to name. `kind` and `name` are those of the
 * object's workload, if it has one.
 */
export interface Violator extends DraftName {
  readonly policy: string;
  /** Empty for a cluster-scoped object. */
  readonly namespace: string;
  /** The name of the validation that failed. Absent if it is the policy's only one and has no name, or is not known. */
  readonly check?: string;
  /** The containers that make the check fail; absent if it fails without any. */
  readonly containers?: readonly string[];
  /** The repositories of their images, if the check reads images. */
  readonly images?: readonly string[];
  /** All checks of the policy, if they are known. */
  readonly allChecks?: readonly string[];
  /** The check reads containers, but fails without any too. So its exception cannot be limited to some. */
  readonly opensAllContainers?: true;
  /** The values that the check reads, if a draft can be limited to them. */
  readonly values?: Values;
}

export interface ObjectFinding extends Partial<Pick<Decision, 'binding' | 'check' | 'ignored'>> {
  /** The policy's name. Empty if there is none: the API server refuses the object, or nobody can decide. */
  readonly policy: string;
  /**
   * Three of the actions are not violations.
   *
   * - `DependsOnWriter`: the check fails for a placeholder user, but could pass for the real user.
   * - `NotChecked`: the verdict depends on what only the cluster has.
   * - `Excepted`: an imported PolicyException exempts the object. Only `Judged.excepted` has this action.
   */
  readonly action: Decision['action'] | 'Undecided' | 'DependsOnWriter' | 'NotChecked' | 'Excepted';
  readonly message: string;
  /** With `NotChecked`: the missing fact could make the cluster deny the object. Not set with `--missing-facts`. */
  readonly couldDeny?: true;
  /** Whether it is about the Pods that the object would create. */
  readonly isAboutPods: boolean;
  /** Set if it is about objects that a controller would create. It is their kind, such as `Pod` or `Job`. */
  readonly dependent?: string;
  /** Set if it is about the Pods that an operator would probably make. Such a finding is never a failure. */
  readonly template?: PodTemplatePlace;
}

export interface PodTemplatePlace {
  /** Such as `spec.workerGroupSpecs[0].template`. */
  readonly path: string;
  /** In the object's file. Absent if a mutation has added the template. */
  readonly line?: number;
}

/** An object, a document, a file or a folder that was not judged. */
export interface SkippedInput {
  readonly result: 'skipped';
  readonly name: string;
  readonly place?: FileLine | undefined;
  readonly reason: string;
  /**
   * How much the skip matters.
   *
   * - `harmless`: no policy could match it.
   * - `unchecked`: a policy could match it.
   * - `warning`: like `unchecked`, but it fails the check only with `--missing-facts fail`.
   * - `invalid`: kubectl would refuse it.
   */
  readonly severity: 'harmless' | 'warning' | 'unchecked' | 'invalid';
  readonly role?: UndeployedRole;
  /** The namespace that the object names, if it is skipped because `--namespace` is another. */
  readonly otherNamespace?: string;
}

export type ObjectResult = Judged | SkippedInput;

/** Builds a skip. Without `name`, it is named after its file. */
export function skipped(
  severity: SkippedInput['severity'],
  reason: string,
  place: FileLine | undefined,
  name = place?.file ?? '',
): SkippedInput {
  return { result: 'skipped', name, place, reason, severity };
}

/** Whether a skip keeps `check` from exiting with 0. */
export function failsCheck({ severity }: SkippedInput): boolean {
  return severity === 'unchecked' || severity === 'invalid';
}

/** Tells a skip by its `reason`, so neither `Judged` nor `ObjectToJudge` may get a field of that name. */
export function isSkipped(result: ObjectResult | ObjectToJudge): result is SkippedInput {
  return 'reason' in result;
}

/**
 * Copies a result so that a report can keep it or a thread can send it. The copy's strings do not keep the text of a
 * file in memory, and its numbers are plain. A patch can copy a value of a Secret, so with `withoutDetails` the values
 * of patches become `null`.
 */
export function reportCopy(
  result: ObjectResult,
  { withoutDetails }: { readonly withoutDetails?: boolean } = {},
): ObjectResult {
  if (isSkipped(result)) return structuredClone(result);

  const plain = (patch: readonly DiffOperation[] = []): readonly DiffOperation[] =>
    patch.map((operation) =>
      operation.op === 'remove'
        ? operation
        : { ...operation, value: withoutDetails ? null : withBareNumbers(operation.value) },
    );
  const dependentPatches = result.dependentPatches?.map(({ dependent, patch }) => ({ dependent, patch: plain(patch) }));
  return structuredClone({ ...result, patch: plain(result.patch), ...(dependentPatches && { dependentPatches }) });
}

/** Returns an object's verdict, which is that of its most severe finding. Ignored findings do not count. */
export function verdictOfFindings(findings: readonly ObjectFinding[]): Judged['result'] {
  const has = (action: ObjectFinding['action']): boolean =>
    findings.some((finding) => finding.action === action && !finding.ignored);
  if (has('Deny') || has('Error')) return 'denied';
  if (has('Undecided')) return 'undecided';
  if (has('NotChecked')) return 'not checked';
  if (has('Warn')) return 'warned';
  if (has('Audit')) return 'audited';
  return has('DependsOnWriter') ? 'depends on the writer' : 'allowed';
}

/**
 * Moves the findings that an exception allows to `excepted`, so that people do not take the object for a violator.
 * Output for machines keeps them as the warnings that the cluster sends.
 */
export function separateExcepted(result: ObjectResult): ObjectResult {
  const isExcepted = ({ action, message }: ObjectFinding): boolean =>
    (action === 'Warn' || action === 'Audit') && notedExceptions(message).length > 0;
  if (isSkipped(result) || !result.findings.some(isExcepted)) return result;

  const findings = result.findings.filter((finding) => !isExcepted(finding));
  const excepted = [...result.findings.filter(isExcepted), ...(result.excepted ?? [])];
  const isOnlyReported = result.result === 'warned' || result.result === 'audited';
  return { ...result, findings, excepted, ...(isOnlyReported && { result: verdictOfFindings(findings) }) };
}

/** Returns all that a report says about an object: its findings, and then what an imported exception exempts. */
export function findingsAndExcepted({ findings, excepted = [] }: Judged): readonly ObjectFinding[] {
  return [...findings, ...excepted];
}

/** Whether a finding keeps `check` from exiting with 0: it denies the request, or could do so. */
export function isFailure({ action, ignored, couldDeny }: ObjectFinding): boolean {
  return couldDeny ?? (!ignored && (action === 'Deny' || action === 'Error' || action === 'Undecided'));
}

/**
 * Formats a finding: `latest-tag: images without a fixed version`. One about Pods begins with `its Pods: `, or with
 * `its Pods from spec.template: `. It has no line number, because reports make fingerprints of it.
 */
export function formatFinding({ policy, message, dependent, template }: ObjectFinding): string {
  const source = template ? ` from ${template.path}` : '';
  return `${dependent ? `its ${dependent}s${source}: ` : ''}${policy === '' ? '' : `${policy}: `}${message}`;
}

/** Formats an object's kind and name: `Deployment shop/web`. Without a name, it shows `generateName` and a `*`. */
export function formatObjectName(object: JsonObject): string {
  const kind = stringAt(object, 'kind');
  const namespace = stringAt(object, 'metadata', 'namespace');
  const name = stringAt(object, 'metadata', 'name') || `${stringAt(object, 'metadata', 'generateName')}*`;
  return `${kind} ${namespace === '' ? '' : `${namespace}/`}${name}`;
}

export type ResultStatus = Judged['result'] | SkippedInput['severity'];

export function resultStatus(result: ObjectResult): ResultStatus {
  if (isSkipped(result)) return result.severity;
  return result.result === 'not checked' && result.findings.some(isFailure) ? 'unchecked' : result.result;
}

/**
 * Returns the exit code of a run with these statuses. It is 0 only if something was judged, nothing was denied, and
 * nothing that matters was left out.
 */
export function exitCodeFor(statuses: ReadonlySet<ResultStatus>): ExitCode {
  if (statuses.has('invalid')) return 2;
  if (statuses.has('denied')) return 1;
  if (statuses.has('undecided') || statuses.has('unchecked')) return 3;
  return foundNothing(statuses) ? 2 : 0;
}

/** Whether a run has judged no object, and has no skip that fails it. */
export function foundNothing(statuses: ReadonlySet<ResultStatus>): boolean {
  return [...statuses].every((status) => status === 'harmless' || status === 'warning');
}

/** The actions from the strongest to the weakest. A new action needs a place here and in `verdictOfFindings`. */
const ACTIONS: readonly ObjectFinding['action'][] = [
  'Undecided',
  'Deny',
  'Error',
  'Warn',
  'Audit',
  'DependsOnWriter',
  'NotChecked',
  'Excepted',
];

/**
 * Keeps only the strongest of the findings that have the same policy and message. Such duplicates are common: a policy
 * can deny, warn and audit with one message, for a workload and again for its Pods.
 */
export function strongest(findings: readonly ObjectFinding[]): readonly ObjectFinding[] {
  const rank = ({ action, ignored }: ObjectFinding): number => (ignored ? ACTIONS.length : ACTIONS.indexOf(action));
  const kept: ObjectFinding[] = [];
  for (const finding of findings) {
    const index = kept.findIndex(({ policy, message }) => policy === finding.policy && message === finding.message);
    const other = kept[index];
    if (!other) kept.push(finding);
    else if (rank(finding) < rank(other) || (finding.couldDeny && other.action === 'NotChecked')) kept[index] = finding;
  }
  return kept;
}
