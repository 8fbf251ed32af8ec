/**
 * The judge of drafts. It drafts exceptions for a violator of each shipped policy, and then makes the object worse in one place.
 * Each check that this place breaks must deny, unless the draft's own text covers it.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { draftsOfViolators, judgeFor } from '#authoring/check';
import { dependsOnWriter } from '#authoring/check/stored/writers.ts';
import { assumedCluster, simulate } from '#authoring/simulate';
import { compileExceptions } from '#compiler/compile/exceptions/exceptions.ts';
import { manifestOf } from '#compiler/manifest';
import { checkOf, checksOf, OTHER_CHECKS } from '#engine/policy';
import { completed } from '../cluster/admission/complete-object.ts';
import { compile } from '../compiler/prefilter/judge.ts';
import { shippedDenying } from '../support/fixtures/workloads.ts';
import { random } from '../support/random.ts';

const specOf = ({ spec }) => spec?.jobTemplate?.spec.template.spec ?? spec?.template?.spec ?? spec;
const containersOf = (spec) => [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])];
const append = (holder, field, item) => Object.assign(holder, { [field]: [...(holder[field] ?? []), item] });
const inner = (holder, field) => Object.assign(holder, { [field]: { ...holder[field] } })[field];
const add = (container, name) => append(inner(inner(container, 'securityContext'), 'capabilities'), 'add', name);

const VALUES = { capability: ['SYS_ADMIN', 'NET_RAW', 'NET_ADMIN'], port: [22, 53, 9100], path: ['/', '/var/log'] };

/** Its containers have different values, so a draft that pools them is noticed. */
function randomWorkload(source, kind) {
  const volumes = VALUES.path.map((path, index) => ({ name: `host${index}`, hostPath: { path } }));
  const [first, ...containers] = ['setup', 'agent', 'proxy'].map((name) => ({
    name,
    image: name,
    securityContext: { capabilities: { add: [source.pick(VALUES.capability)] }, privileged: source.chance(0.3) },
    ports: [{ containerPort: 80, hostPort: source.pick(VALUES.port) }],
    volumeMounts: [{ name: source.pick(volumes).name, mountPath: '/host', readOnly: source.chance(0.7) }],
  }));
  const securityContext = { sysctls: [{ name: 'kernel.msgmax', value: '1' }] };
  const spec = { initContainers: [first], containers, volumes, securityContext };
  const metadata = { name: 'agent', namespace: 'shop' };
  if (kind === 'Pod') return { apiVersion: 'v1', kind, metadata, spec };
  return completed({ apiVersion: 'apps/v1', kind, metadata, spec: { template: { spec } } });
}

/**
 * Each has `change`, which edits a copy of the object. `check` denies it whatever the draft says, in a policy that has this check.
 * `container` is the one that is changed.
 */
function worsenings(object) {
  const ofSpec = (change, check, container) => ({ change: (copy) => change(specOf(copy)), check, container });
  const spec = specOf(object);
  const renamed = { change: ({ metadata }) => Object.assign(metadata, { name: 'another' }), isOther: true };
  if (!spec?.containers) return [renamed];
  const hostVolumes = (spec.volumes ?? []).filter((one) => one.hostPath);
  const ofContainers = containersOf(spec).flatMap((container, index) => {
    const edit = (change, check) => ofSpec((copy) => change(containersOf(copy)[index]), check, container.name);
    const lacked = (values) => values.filter((value) => !JSON.stringify(container).includes(value));
    const mounts = container.volumeMounts ?? [];
    const list = index % 2 ? 'containers' : 'initContainers';
    return [
      ...lacked(VALUES.capability).map((name) => edit((one) => add(one, name), 'added-capabilities')),
      ...lacked(spec.hostNetwork ? [] : VALUES.port).map((hostPort) =>
        edit((one) => append(one, 'ports', { containerPort: 81, hostPort }), 'host-ports'),
      ),
      ...hostVolumes.flatMap(({ name }) => {
        const own = mounts.find((one) => one.name === name);
        const mount = { name, mountPath: '/more', readOnly: !own };
        return own && !own.readOnly ? [] : edit((one) => append(one, 'volumeMounts', mount), 'host-paths');
      }),
      edit((one) => Object.assign(one, { image: 'evil.example/other:latest' })),
      edit((one) => Object.assign(inner(one, 'securityContext'), { privileged: true })),
      ofSpec((copy) => append(copy, list, { ...container, name: 'another' }), undefined, 'another'),
    ];
  });
  return [
    renamed,
    ofSpec((copy) => Object.assign(copy, { hostPID: true })),
    ofSpec((copy) => append(copy, 'volumes', { name: 'more', hostPath: { path: '/boot' } }), 'host-paths'),
    ofSpec((copy) => append(inner(copy, 'securityContext'), 'sysctls', { name: 'kernel.sem', value: '1' }), 'sysctls'),
    ...ofContainers,
  ];
}

const ownText = (message) => message.split(OTHER_CHECKS)[0];

/** Whether the text of a draft covers a failed check of the worse object. `known` are the messages of the violator. */
function isAnnounced({ spec }, { check, message }, worse, known) {
  if (worse.isOther || (spec.checks && !spec.checks.includes(check))) return false;
  if (worse.check !== undefined && worse.check === check) return false;
  if (message.includes(`container ${worse.container}:`))
    return spec.containers?.includes(worse.container) ?? spec.reason.includes('every container');
  return known.includes(ownText(message)) || (!spec.allow && /all values|any value of other fields/.test(spec.reason));
}

/** An exception does not apply to a mutation. Policies with an attestor need a registry. */
const names = SHIPPED_NAMES.filter((name) => {
  const files = readdirSync(`policies/${name}`);
  return files.includes('deny.yaml.off') && !files.includes('attestor.yaml');
});

it('a draft admits its violator, and nothing worse than it says', async () => {
  const source = random(1);
  const all = compile(shippedDenying(names));
  const withoutViolator = [];
  for (const policy of all.validating) {
    const file = parse(readFileSync(`policies/${policy.name}/test/tests.yaml`, 'utf8'));
    const created = file.tests.filter(
      (one) => one.object && !one.oldObject && !one.subResource && one.expect.violations?.length,
    );
    const generated = ['Pod', 'DaemonSet'].map((kind) => ({ object: randomWorkload(source, kind) }));
    let violators = 0;
    for (const test of [...created.slice(0, 1), ...created.slice(1).slice(-1), ...generated]) {
      const params = test.params ?? file.params ?? [];
      const objects = [...params, ...(test.namespaces ?? file.namespaces ?? [])];
      const judgeWith = (activeExceptions, isDraft = false) => {
        const compiled = { ...all, validating: [policy], activeExceptions, params: [...params, ...all.params] };
        const facts = assumedCluster(simulate(compiled, objects).snapshot);
        const judge = judgeFor({ compiled, objects, facts, isDraft }, () => {});
        return (object) => judge({ object });
      };
      const object = completed(test.object);
      const found = (await judgeWith([], true)(object)).violators ?? [];
      if (found.length === 0) continue;
      violators++;
      const drafts = draftsOfViolators(found, { expires: '2099-03-31', view: { now: 0 }, taken: [] });
      const { exceptions, diagnostics } = compileExceptions(
        drafts.flatMap((one) => manifestOf(one).documents),
        { validating: [policy], mutating: [] },
        '1.36',
      );
      const [strict, drafted] = [[], exceptions].map((some) => {
        const judge = judgeWith(some);
        return async (one) => (await judge(one)).findings.filter(({ action }) => action === 'Deny');
      });
      expect([policy.name, diagnostics, await drafted(object)]).toEqual([policy.name, [], []]);
      const known = (await strict(object)).map(({ message }) => ownText(message));
      for (const worse of worsenings(object)) {
        if (worse.check && !checksOf(policy).includes(worse.check)) continue;
        const copy = structuredClone(object);
        worse.change(copy);
        const denied = (await drafted(copy)).map(({ check }) => check);
        const opened = (await strict(copy)).filter(
          (one) => !denied.includes(one.check) && !drafts.some((draft) => isAnnounced(draft, one, worse, known)),
        );
        expect(opened, JSON.stringify(copy)).toEqual([]);
      }
    }
    if (violators === 0) withoutViolator.push(policy.name);
  }
  // These get no drafts. The first depends on the writer, and the others judge only updates, deletions and `exec`.
  expect(withoutViolator).toEqual([
    'deprecated-apis',
    'owner-labels',
    'pod-exec',
    'protect-crds',
    'protect-namespaces',
    'protect-pods-from-exec',
  ]);
});

it('only policies about users depend on the writer, so an audit counts the violators of all others', () => {
  const all = compile(shippedDenying(names));
  const depending = all.validating.filter(({ name, validations }) =>
    validations.every((validation) => dependsOnWriter(all, { policy: name, check: checkOf(validation) })),
  );
  expect(depending.map(({ name }) => name)).toEqual(['deprecated-apis', 'owner-labels', 'pod-exec']);
});
