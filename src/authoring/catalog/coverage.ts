/** How far the policies of a project cover a standard, and which shipped policies would add to it. */
import { switchedOffPolicies } from '#authoring/lint';
import { manifestOf } from '#compiler/manifest';
import { type CompiledPolicies, type CompiledValidatingPolicy, checksOf } from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';
import type { ShippedPolicy } from './shipped.ts';
import {
  CHECK_CONTROLS_ANNOTATION,
  CONTROLS_ANNOTATION,
  parseCheckControls,
  parseControls,
  type Standard,
  type StandardControl,
} from './standards.ts';

export interface ControlCoverage extends StandardControl {
  /** `elsewhere`: no policy of the project has it, and admission cannot enforce it. */
  readonly status: 'denies' | 'warns' | 'lacks' | 'elsewhere';
  readonly policies: readonly CoveringPolicy[];
  /** The project's policies for the control that do not count, because a param or an Attestor is not filled in. */
  readonly switchedOff: readonly string[];
  /** The shipped validating policies that carry the control, and that the project does not have. */
  readonly available: readonly string[];
}

export interface CoveringPolicy {
  readonly name: string;
  /** `warns` includes a policy that only audits. */
  readonly action: 'denies' | 'warns';
  /** Whether that holds only for some clusters or namespaces, or for objects with some labels. */
  readonly isPartial: boolean;
  /** The number of exceptions that name it and hold now. */
  readonly exceptions: number;
}

export interface PoliciesOfProject {
  /** The project's policies, with `activeExceptions`. */
  readonly compiled: CompiledPolicies;
  /** The manifests of the policies, for their annotations. */
  readonly manifests: readonly JsonObject[];
}

/**
 * Works out which controls of a standard a project covers. Only validating policies count that have a binding and are
 * not switched off. A mutation sets a default, which an author can override.
 */
export function coverageOf(
  standard: Standard,
  project: PoliciesOfProject | undefined,
  shipped: readonly ShippedPolicy[],
): { readonly controls: readonly ControlCoverage[]; readonly unknown: readonly string[] } {
  const { validating = [], activeExceptions = [] } = project?.compiled ?? {};
  const unknown: string[] = [];
  const labelled = validating
    .filter(({ bindings }) => bindings.length > 0)
    .map((policy) => {
      const manifest = project?.manifests.find(
        (one) => one['kind'] === 'ValidatingAdmissionPolicy' && stringAt(one, 'metadata', 'name') === policy.name,
      );
      const written = stringAt(manifest, 'metadata', 'annotations', CONTROLS_ANNOTATION);
      const parsed = parseControls(written);
      const ofChecks = [
        ...parseCheckControls(stringAt(manifest, 'metadata', 'annotations', CHECK_CONTROLS_ANNOTATION)),
      ];
      const slips = ofChecks.flatMap(([check, own]) =>
        checksOf(policy).includes(check) ? own.unknown : [`it has no check \`${check}\``],
      );
      unknown.push(...[...parsed.unknown, ...slips].map((text) => `${policy.name}: ${text}`));
      // A copy from a release without the annotation has the shipped policy's controls. Its category shows that it is a copy.
      const isOldCopy = written === '' && stringAt(manifest, 'metadata', 'annotations', 'postern/category') !== '';
      const controls = isOldCopy ? shipped.find(({ name }) => name === policy.name)?.controls : parsed.controls;
      const exceptions = activeExceptions.filter(({ policies }) => policies.includes(policy.name)).length;
      return { ids: controls?.[standard.id] ?? [], policy: { name: policy.name, ...effectOf(policy), exceptions } };
    });
  const off = switchedOffPolicies((project?.manifests ?? []).flatMap((manifest) => manifestOf(manifest).documents));
  const controls = standard.controls.map((control): ControlCoverage => {
    const present = labelled.filter(({ ids }) => ids.includes(control.id)).map(({ policy }) => policy);
    const policies = present.filter(({ name }) => !off.includes(name));
    const switchedOff = present.map(({ name }) => name).filter((name) => off.includes(name));
    const available = carrying(standard, shipped)
      .filter(
        (one) => one.controls[standard.id]?.includes(control.id) && !present.some(({ name }) => name === one.name),
      )
      .map(({ name }) => name);
    const strongest = (['denies', 'warns'] as const).find((action) => policies.some((one) => one.action === action));
    const status = strongest ?? (control.elsewhere ? 'elsewhere' : 'lacks');
    return { ...control, status, policies, switchedOff, available };
  });
  return { controls, unknown };
}

function effectOf({
  bindings,
  matchConstraints,
}: CompiledValidatingPolicy): Pick<CoveringPolicy, 'action' | 'isPartial'> {
  const denying = bindings.filter(({ validationActions }) => validationActions.includes('Deny'));
  const selects = ({ namespaceSelector, objectSelector }: typeof matchConstraints = {}): boolean =>
    [namespaceSelector, objectSelector].some(
      ({ matchLabels = {}, matchExpressions = [] } = {}) =>
        Object.keys(matchLabels).length + matchExpressions.length > 0,
    );
  const isPartial =
    selects(matchConstraints) ||
    (denying.length > 0 ? denying : bindings).every(
      (one) => one.clusterSelector !== undefined || selects(one.matchResources),
    );
  return { action: denying.length > 0 ? 'denies' : 'warns', isPartial };
}

function carrying({ id }: Standard, shipped: readonly ShippedPolicy[]): readonly ShippedPolicy[] {
  return shipped.filter(({ kind, controls }) => kind === 'ValidatingAdmissionPolicy' && controls[id]);
}

/** pod-security-restricted denies all that these deny, so beside it they would only repeat its messages. */
const WITHIN_RESTRICTED: readonly string[] = ['host-namespaces', 'pod-security-baseline', 'privileged-containers'];

/** What `postern add --standard` copies. Those that `needAttestor` verify nothing until they have your repositories and keys, so they are only named. */
export function policiesFor(
  standard: Standard,
  shipped: readonly ShippedPolicy[],
): { readonly names: readonly string[]; readonly needAttestor: readonly string[] } {
  const all = carrying(standard, shipped).map(({ name }) => name);
  const needAttestor = all.filter((name) => ['image-provenance', 'image-signatures'].includes(name));
  return { names: all.filter((name) => ![...WITHIN_RESTRICTED, ...needAttestor].includes(name)), needAttestor };
}
