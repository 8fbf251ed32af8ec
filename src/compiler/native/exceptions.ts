/** Which requests an exception is for: in CEL, what `exempts` of the engine says. CEL has no clock, so an exception never ends here. */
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
 * Binds the names that the conditions of these exceptions read around `body`. A match condition has no variables, so a list of one
 * item binds each name. `body` is a boolean, unless `type` says otherwise. The exceptions are those of one phase (`exceptionsInPhase`).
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
    ...(kinds.length > 0 ? variablesFor(kinds, isMutating) : {}),
  });
  return variables.reduceRight(
    (inner, [name, value]) =>
      type === 'bool' ? `[${value}].all(${name},\n${inner})` : `[${value}].map(${name},\n${inner})[0]`,
    body,
  );
}

/** True for the requests of the exception's namespaces and objects. It must stand inside of `withRequestNames`. */
export function conditionOf(exception: CompiledException): string {
  const { namespaces, objects } = exception;
  const parts = namespaces ? [isOneOf('ns', namespaces)] : [];
  if (objects) {
    const named = objects.map(({ kind, name }) => `${kind}/${name}`);
    const generated = [...GENERATED_NAMES].flatMap(([resource, patternOf]) => {
      const pattern = patternOf(exception);
      return pattern === undefined ? [] : [` || ${resource}.exists(n, n.matches(${literalText(pattern)}))`];
    });
    parts.push(`(${namespaces ? 'trusted' : 'ids'}.exists(id, ${isOneOf('id', named)})${generated.join('')})`);
  }
  return parts.join(' && ') || 'true';
}

/** A regular expression for the whole of a name that is one of these names or patterns. */
export function regexOfNames(names: readonly string[]): string {
  return `^(?:${names.map(regexOfName).join('|')})$`;
}

function isOneOf(variable: string, names: readonly string[]): string {
  const [patterns, exact] = [names.filter(isPattern), names.filter((name) => !isPattern(name))];
  const [isListed, matches] = [
    `${variable} in ${literalText(exact)}`,
    `${variable}.matches(${literalText(regexOfNames(patterns))})`,
  ];
  if (patterns.length === 0) return isListed;
  return exact.length === 0 ? matches : `(${isListed} || ${matches})`;
}

/** As `nameToCome` of the engine. */
const NAME_TO_COME =
  "[string(dyn(object).?metadata.?generateName.orValue(''))]" +
  `.map(g, g == '' ? g : (size(g) > ${MAX_GENERATE_NAME} ? g.substring(0, ${MAX_GENERATE_NAME}) : g) + '*')[0]`;

/**
 * What all exceptions ask about a request. `ids` has `<kind>/<name>` of the object and its workloads, `trusted` adds an unknown
 * controller, and each resource of `GENERATED_NAMES` has the names to match. `kinds` are those that the exceptions name.
 */
function variablesFor(kinds: readonly string[], isMutating: boolean): Readonly<Record<string, string>> {
  // k8s: a server-side apply of a custom resource can leave `ownerReferences` and `controller` null
  const controller = 'r, has(r.controller) && r.controller == true';
  const links = [...CREATES].flatMap(([owner, children]) => children.map((child) => `${owner}/${child}`));
  const nameIn = (resources: readonly string[], prefix = ''): string =>
    `(byName && request.resource.resource in ${literalText(resources)} ? [${literalText(prefix)} + name] : [])`;
  const above = (workload: string, owner: string, suffix: string): string =>
    `owners.filter(o, o.ref.kind == '${owner}').map(o, [string(o.ref.name), ${suffix}])` +
    `.map(p, p[1] != '' && p[0].endsWith(p[1]), '${workload}/' + p[0].substring(0, size(p[0]) - size(p[1])))`;
  const id = "string(o.ref.kind) + '/' + string(o.ref.name)";
  return {
    kind: 'request.kind.kind',
    name: `has(request.name) && request.name != '' ? request.name : string(dyn(oldObject).?metadata.?name.orValue(${isMutating ? NAME_TO_COME : "''"}))`,
    byName:
      `kind == 'PersistentVolumeClaim' ? request.operation != 'CREATE' || request.userInfo.?username.orValue('') in ${literalText(CLAIM_CREATORS)}` +
      (kinds.includes('StatefulSet') ? ` || ${hasLabel(literalText(RESTORE_LABEL))}` : '') +
      " : request.?subResource.orValue('') != '' && kind != 'Pod'",
    claimed:
      `[dyn(object), dyn(oldObject)].filter(o, o != null && o.?metadata.?ownerReferences.orValue(null) != null && o.metadata.ownerReferences.exists(${controller}))` +
      `.map(o, {'meta': dyn(o.metadata), 'ref': dyn(o.metadata.ownerReferences.filter(${controller})[0])})`,
    owners: `claimed.filter(o, o.ref.kind + '/' + kind in ${literalText(links)})`,
    ids: [
      `[kind + '/' + name] + owners.map(o, ${id})`,
      ...kinds.map((kind) => nameIn(pluralsOf(kind), `${kind}/`)),
      ...Object.entries(HASH_LABELS).map(([workload, label]) =>
        above(workload, 'ReplicaSet', `'-' + string(o.meta.?labels[?'${label}'].orValue(''))`),
      ),
      // The shortest suffix counts: `a-manual-29453760` is a Job of `a-manual`.
      above(
        'CronJob',
        'Job',
        `[o.ref.name.find('-[^-]+$')].map(s, s.matches('^${JOB_SUFFIX}$') ? s : o.ref.name.find('${JOB_SUFFIX}$'))[0]`,
      ),
      ...restoredIds(kinds),
    ].join(' +\n'),
    trusted: `ids + claimed.map(o, o.ref.kind in ${literalText(kinds.filter(hasUnknownController))} && !(kind in ${literalText(NEVER_INHERITING)}), ${id})`,
    pods: `${nameIn(['pods'])} + owners.map(o, o.ref.kind == 'Pod', string(o.ref.name))`,
    persistentvolumeclaims: nameIn(['persistentvolumeclaims']),
  };
}

function hasLabel(key: string): string {
  return `dyn(object).?metadata.?labels[?${key}].hasValue()`;
}

/** What `restoredWorkloads` finds, as a term of `ids`. No term if it can find none of these kinds. */
function restoredIds(kinds: readonly string[]): readonly string[] {
  const forms = RESTORED_FORMS.filter(([, , workload]) => kinds.includes(workload));
  if (forms.length === 0) return [];

  const label = `(${literalText(CONTROLLER_LABELS)}.filter(l, ${hasLabel('l')}) + [''])[0]`;
  const fits = `f[0] == kind && f[1] == ${label} && name.matches(f[3])`;
  const id = "f[2] + '/' + name.substring(0, size(name) - size(name.find(f[3])))";
  const isOrphan = `size(claimed) == 0 && ${hasLabel(literalText(RESTORE_LABEL))}`;
  return [`(${isOrphan} ? ${literalText(forms)}.map(f, ${fits}, ${id}) : [])`];
}
