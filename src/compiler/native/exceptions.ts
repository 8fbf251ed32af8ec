/**
 * Writes the CEL that tells whether an exception covers a request, by its namespaces and objects.
 *
 * `exempts` of the engine decides the same in the function, which test/engine/policy/matching/exceptions.test.ts checks.
 * One thing differs: CEL has no clock, so an exception never expires here. with-exceptions.ts and the prefilter use it,
 * in two parts: `conditionOf` for each exception, and `withRequestNames` once around all of them.
 */
import { literalText } from '#compiler/cel-text';
import {
  CLAIM_CREATORS,
  CONTROLLER_LABELS,
  type CompiledException,
  CREATES,
  GENERATED_NAMES,
  HASH_LABELS,
  hasUnknownController,
  isPattern,
  JOB_SUFFIX,
  MAX_GENERATE_NAME,
  NEVER_INHERITING,
  pluralsOf,
  RESTORE_LABEL,
  RESTORED_FORMS,
  regexOfName,
} from '#engine/policy';

/**
 * Wraps `body` in the bindings of the names that `conditionOf` reads. A match condition has no variables, so a macro
 * over a list of one item binds each name: `[<the namespace>].all(ns, <body>)`.
 *
 * `body` is CEL for a boolean, unless `type` is `any`. The exceptions must be those of one phase (`exceptionsInPhase`).
 */
export function withRequestNames(
  exceptions: readonly CompiledException[],
  body: string,
  type: 'bool' | 'any' = 'bool',
): string {
  const kinds = [...new Set(exceptions.flatMap(({ objects = [] }) => objects.map(({ kind }) => kind)))];
  const isMutating = exceptions.some(({ mutations }) => mutations);
  const variables = Object.entries({
    ns: "has(request.namespace) ? request.namespace : ''",
    ...(kinds.length > 0 ? objectVariables(kinds, isMutating) : {}),
  });

  // A variable can read those before it, so the first one is bound outermost.
  return variables.reduceRight(
    (inner, [name, value]) =>
      type === 'bool' ? `[${value}].all(${name},\n${inner})` : `[${value}].map(${name},\n${inner})[0]`,
    body,
  );
}

/**
 * Writes the CEL that is true for requests in the exception's namespaces and for its objects, such as
 * `ns in ["shop"] && (trusted.exists(id, id in ["ConfigMap/web"]))`. It must stand inside of `withRequestNames`.
 */
export function conditionOf(exception: CompiledException): string {
  const { namespaces, objects } = exception;
  const parts = namespaces ? [isOneOf('ns', namespaces)] : [];
  if (objects) {
    const named = objects.map(({ kind, name }) => `${kind}/${name}`);
    const generated = [...GENERATED_NAMES].flatMap(([resource, patternOf]) => {
      const pattern = patternOf(exception);
      return pattern === undefined ? [] : [` || ${resource}.exists(n, n.matches(${literalText(pattern)}))`];
    });

    // As in `exempts`, an unknown controller counts only for an exception that names namespaces.
    const ids = namespaces ? 'trusted' : 'ids';
    parts.push(`(${ids}.exists(id, ${isOneOf('id', named)})${generated.join('')})`);
  }

  return parts.join(' && ') || 'true';
}

/** Builds a regular expression that matches a whole name if it is one of these names or patterns. */
export function regexOfNames(names: readonly string[]): string {
  return `^(?:${names.map(regexOfName).join('|')})$`;
}

/** Writes the CEL that tests whether a string variable is one of these names, or matches one of these patterns. */
function isOneOf(variable: string, names: readonly string[]): string {
  const patterns = names.filter(isPattern);
  const exact = names.filter((name) => !isPattern(name));

  const isListed = `${variable} in ${literalText(exact)}`;
  const matches = `${variable}.matches(${literalText(regexOfNames(patterns))})`;
  if (patterns.length === 0) return isListed;
  return exact.length === 0 ? matches : `(${isListed} || ${matches})`;
}

/**
 * CEL for the name of an object that has only a `generateName`, such as `runner-*`. The API server generates the name
 * after the mutating phase. test/engine/policy/mutating/excepted-mutations.test.ts compares it with the engine's
 * `nameToCome`.
 */
const NAME_TO_COME =
  "[string(dyn(object).?metadata.?generateName.orValue(''))]" +
  `.map(g, g == '' ? g : (size(g) > ${MAX_GENERATE_NAME} ? g.substring(0, ${MAX_GENERATE_NAME}) : g) + '*')[0]`;

/**
 * Returns the CEL of the variables that describe the request's object, by name. Each can read those before it. `kinds`
 * are those that the exceptions name.
 *
 * - `byName`: whether the request's resource and name may identify the object. That holds for a subresource with a
 *   kind of its own, such as `deployments/scale`. It also holds for a PersistentVolumeClaim, but on CREATE only for one
 *   from the StatefulSet controller or from a backup.
 * - `claimed`: `{meta, ref}` for the new and the old object, if it names a controller (`ref`).
 * - `owners`: those of `claimed` whose controller is known to create this kind.
 * - `ids`: `<kind>/<name>` of the object and of the workloads above it. A Deployment's Pod has `Pod/web-5d9c-x2x4z`,
 *   `ReplicaSet/web-5d9c` and `Deployment/web`.
 * - `trusted`: `ids`, and a controller of a custom kind, of which nobody knows what it creates.
 * - `pods` and `persistentvolumeclaims`: the names to match against generated names. `conditionOf` needs one such
 *   variable for each key of `GENERATED_NAMES`.
 */
function objectVariables(kinds: readonly string[], isMutating: boolean): Readonly<Record<string, string>> {
  // k8s: a server-side apply of a custom resource can leave `ownerReferences` and `controller` null
  const controller = 'r, has(r.controller) && r.controller == true';
  const ownerChildPairs = [...CREATES].flatMap(([owner, children]) => children.map((child) => `${owner}/${child}`));

  /** CEL for a list with the request's name, if `byName` holds and the request is for one of these resources. */
  const nameIn = (resources: readonly string[], prefix = ''): string =>
    `(byName && request.resource.resource in ${literalText(resources)} ? [${literalText(prefix)} + name] : [])`;

  /** CEL for the ids of the workloads above owners of one kind: the owner's name without `suffix`, which is CEL too. */
  const workloadIds = (workload: string, owner: string, suffix: string): string =>
    `owners.filter(o, o.ref.kind == '${owner}').map(o, [string(o.ref.name), ${suffix}])` +
    `.map(p, p[1] != '' && p[0].endsWith(p[1]), '${workload}/' + p[0].substring(0, size(p[0]) - size(p[1])))`;

  // k8s: the requests that delete a collection have no name
  const nameInObject = `string(dyn(oldObject).?metadata.?name.orValue(${isMutating ? NAME_TO_COME : "''"}))`;

  const isTrustedClaim =
    `request.operation != 'CREATE' || request.userInfo.?username.orValue('') in ${literalText(CLAIM_CREATORS)}` +
    (kinds.includes('StatefulSet') ? ` || ${hasLabel(literalText(RESTORE_LABEL))}` : '');
  const isOtherSubresource = "request.?subResource.orValue('') != '' && kind != 'Pod'";

  const hasController =
    'o != null && o.?metadata.?ownerReferences.orValue(null) != null && ' +
    `o.metadata.ownerReferences.exists(${controller})`;
  const withController = `{'meta': dyn(o.metadata), 'ref': dyn(o.metadata.ownerReferences.filter(${controller})[0])}`;
  const isUnknownController = `o.ref.kind in ${literalText(kinds.filter(hasUnknownController))}`;
  const id = "string(o.ref.kind) + '/' + string(o.ref.name)";
  return {
    kind: 'request.kind.kind',
    name: `has(request.name) && request.name != '' ? request.name : ${nameInObject}`,
    byName: `kind == 'PersistentVolumeClaim' ? ${isTrustedClaim} : ${isOtherSubresource}`,
    claimed: `[dyn(object), dyn(oldObject)].filter(o, ${hasController}).map(o, ${withController})`,
    owners: `claimed.filter(o, o.ref.kind + '/' + kind in ${literalText(ownerChildPairs)})`,
    ids: [
      `[kind + '/' + name] + owners.map(o, ${id})`,
      ...kinds.map((kind) => nameIn(pluralsOf(kind), `${kind}/`)),
      ...Object.entries(HASH_LABELS).map(([workload, label]) =>
        workloadIds(workload, 'ReplicaSet', `'-' + string(o.meta.?labels[?'${label}'].orValue(''))`),
      ),
      // The shortest suffix counts: `a-manual-29453760` is a Job of `a-manual`.
      workloadIds(
        'CronJob',
        'Job',
        `[o.ref.name.find('-[^-]+$')].map(s, s.matches('^${JOB_SUFFIX}$') ? s : o.ref.name.find('${JOB_SUFFIX}$'))[0]`,
      ),
      ...restoredIds(kinds),
    ].join(' +\n'),
    trusted: `ids + claimed.map(o, ${isUnknownController} && !(kind in ${literalText(NEVER_INHERITING)}), ${id})`,
    pods: `${nameIn(['pods'])} + owners.map(o, o.ref.kind == 'Pod', string(o.ref.name))`,
    persistentvolumeclaims: nameIn(['persistentvolumeclaims']),
  };
}

/** Writes the CEL that tests whether the object has a label. `key` is CEL too. */
function hasLabel(key: string): string {
  return `dyn(object).?metadata.?labels[?${key}].hasValue()`;
}

/**
 * Writes the term of `ids` for an object from a backup that no controller has adopted yet. Its workloads are inferred
 * from its labels and its name, as in `restoredWorkloads` of the engine. Returns no term if that can give none of these
 * kinds.
 */
function restoredIds(kinds: readonly string[]): readonly string[] {
  const forms = RESTORED_FORMS.filter(([, , workload]) => kinds.includes(workload));
  if (forms.length === 0) return [];

  const label = `(${literalText(CONTROLLER_LABELS)}.filter(l, ${hasLabel('l')}) + [''])[0]`;
  // `f` is a row of `RESTORED_FORMS`: the object's kind, its label, the workload's kind, and the name's suffix.
  const fits = `f[0] == kind && f[1] == ${label} && name.matches(f[3])`;
  const id = "f[2] + '/' + name.substring(0, size(name) - size(name.find(f[3])))";
  const isOrphan = `size(claimed) == 0 && ${hasLabel(literalText(RESTORE_LABEL))}`;
  return [`(${isOrphan} ? ${literalText(forms)}.map(f, ${fits}, ${id}) : [])`];
}
