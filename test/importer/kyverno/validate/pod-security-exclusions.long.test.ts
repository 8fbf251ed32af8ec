/** Exclusions of `podSecurity`, on a generated table, against Kyverno's CLI. */
import { expect, it } from 'vitest';
import { apply, kyvernoCommand } from '../../../fuzz/kyverno.ts';
import { clusterPolicy, pod } from '../../documents.ts';
import { engineFor } from '../../imported-engine.ts';

const LISTS = ['containers', 'initContainers', 'ephemeralContainers'];
const [IN_POD, IN_CONTAINERS, IN_BOTH] = [['pod'], LISTS, ['pod', ...LISTS]];
const context = (path) => `securityContext.${path}`;

/** A control, where its field is, the field, values for it, and the `values` of exclusions. */
const FIELDS = [
  ['Host Namespaces', IN_POD, 'hostPID', [true, false], ['true', 'false']],
  ['HostPath Volumes', IN_POD, 'volumes[*].hostPath', [{ path: '/var/log' }, { path: '/etc' }], ['/var/*', 'path']],
  ['Sysctls', IN_POD, context('sysctls[*].name'), ['kernel.msgmax', 'kernel.sem'], ['kernel.m*']],
  ['Volume Types', IN_POD, 'volumes[*].nfs', [{ server: 'files', path: '/' }], ['other']],
  ['Host Ports', IN_CONTAINERS, 'ports[*].hostPort', [0, 80, 443], ['80']],
  ['Privileged Containers', IN_CONTAINERS, context('privileged'), [true, false], ['true', 'false']],
  ['/proc Mount Type', IN_CONTAINERS, context('procMount'), ['Default', 'Unmasked'], ['Unmasked']],
  ['Privilege Escalation', IN_CONTAINERS, context('allowPrivilegeEscalation'), [true, false], ['true', 'nil']],
  ['Capabilities', IN_CONTAINERS, context('capabilities.add'), [['NET_RAW'], ['NET_RAW', 'KILL']], ['NET_RAW', 'KILL']],
  ['Capabilities', IN_CONTAINERS, context('capabilities.drop'), [[], ['KILL'], ['KILL', 'CHOWN']], ['KILL']],
  ['HostProcess', IN_BOTH, context('windowsOptions.hostProcess'), [true, false], ['true', 'false']],
  ['AppArmor', IN_BOTH, context('appArmorProfile.type'), ['RuntimeDefault', 'Unconfined'], ['Unconfined']],
  ['SELinux', IN_BOTH, context('seLinuxOptions.user'), ['root', 'staff'], ['root']],
  ['Seccomp', IN_BOTH, context('seccompProfile.type'), ['RuntimeDefault', 'Unconfined'], ['Unconfined', 'nil']],
  ['Running as Non-root', IN_BOTH, context('runAsNonRoot'), [true, false], ['true', 'false']],
  ['Running as Non-root user', IN_BOTH, context('runAsUser'), [0, 1000], ['0', '1000']],
];

const SAFE = {
  allowPrivilegeEscalation: false,
  runAsNonRoot: true,
  seccompProfile: { type: 'RuntimeDefault' },
  capabilities: { drop: ['ALL'] },
};
const containerWith = (name, image) => ({ name, image, securityContext: SAFE });
const [TOOL, APP] = ['tools/shell:1', 'shop/web:1'];

/** A copy with the value at the path, where `undefined` unsets it. A list gets one item. */
function withValue(owner, path, value) {
  const [, name, isList, rest] = /^(\w+)(\[\*\])?\.?(.*)$/.exec(path);
  if (rest === '') return { ...owner, [name]: value };
  if (value === undefined && !rest.includes('.') && name !== 'securityContext') return { ...owner, [name]: undefined };

  const inner = withValue(isList ? { name: 'first', containerPort: 80 } : owner?.[name], rest, value);
  return { ...owner, [name]: isList ? [inner] : inner };
}

/** Each value in each place, and in pairs for the fields that containers must set. */
function specsFor(places, path, values) {
  const choices = [undefined, ...values];
  const container = (name, image, value) => withValue(containerWith(name, image), path, value);
  const inList = (list, item) => ({ containers: [containerWith('main', APP)], [list]: [item] });
  const lists = places.filter((place) => place !== 'pod');

  const inContainers = lists.flatMap((list) => [
    ...choices.flatMap((value) => [TOOL, APP].map((image) => inList(list, container('first', image, value)))),
    inList(list, { name: 'bare', image: TOOL }),
  ]);
  const pairs = choices.flatMap((first) => choices.map((second) => [first, second]));
  const twoContainers = pairs.flatMap(([first, second]) => [
    { containers: [container('first', TOOL, first), container('second', APP, second)] },
    { containers: [container('first', APP, first), container('second', TOOL, second)] },
  ]);
  const inPod = pairs.map(([own, other]) => withValue({ containers: [container('first', TOOL, other)] }, path, own));

  if (lists.length === 0)
    return choices.map((value) => withValue({ containers: [containerWith('main', APP)] }, path, value));
  return [...inContainers, ...twoContainers, ...(places.includes('pod') ? inPod : [])];
}

/** Lists of exclusions. Kyverno wants `images` for a control of containers, and none for one of the Pod. */
function exclusionsFor(controlName, places, path, listed) {
  const forPod = places.includes('pod') ? [{ controlName }] : [];
  const forImages = places.includes('containers') ? [{ controlName, images: ['tools/*'] }] : [];
  const byField = (whole, place) => {
    const restrictedField = place === 'pod' ? `spec.${path}` : `spec.${place}[*].${path}`;
    return listed.map((value) => ({ ...whole, restrictedField, values: [value] }));
  };
  const ofPod = forPod.flatMap((whole) => places.slice(0, 2).flatMap((place) => byField(whole, place)));
  const ofImages = forImages.flatMap((whole) => LISTS.flatMap((list) => byField(whole, list)));

  return [
    [],
    ...[...forPod, ...forImages, ...ofPod, ...ofImages].map((exclusion) => [exclusion]),
    ...(places === IN_BOTH
      ? [
          [...forPod, ...forImages],
          [...forImages, ...forPod],
        ]
      : []),
    ...(path.endsWith('.add') ? [ofImages.slice(0, 2)] : []),
  ];
}

/** Each Pod on which the import and the CLI disagree, after making sure that the CLI has judged. */
async function differences(kyverno, level, exclusionLists, pods) {
  const policies = exclusionLists.map((exclude, index) => {
    const podSecurity = JSON.stringify({ level, version: 'latest', exclude });
    const annotations = { 'pod-policies.kyverno.io/autogen-controllers': 'none' };
    return {
      ...clusterPolicy(`validate: {podSecurity: ${podSecurity}}`),
      metadata: { name: `p${index}`, annotations },
    };
  });
  const objects = pods.map(({ annotations, spec }, index) =>
    JSON.parse(JSON.stringify({ ...pod(), metadata: { name: `pod${index}`, namespace: 'shop', annotations }, spec })),
  );

  const { denied, skipped } = await apply(kyverno, policies, objects);
  expect(skipped).toEqual([]);
  expect(denied.size).toBeGreaterThan(0);

  const engine = engineFor(policies);
  return objects.flatMap((object) => {
    const denying = engine('validate', { object }).decisions.map(({ policy }) => policy);
    return exclusionLists.flatMap((exclude, index) => {
      const isDenied = denying.includes(`p${index}-r`);
      if (isDenied === denied.has(`p${index} ${object.metadata.name}`)) return [];
      return `only ${isDenied ? 'postern' : 'Kyverno'} denies ${JSON.stringify({ exclude, object })}`;
    });
  });
}

const TIME = { timeout: 300_000 };

/** The fields with rules of their own. The whole table takes 90 seconds. */
const SPECIAL = /hostPath|allowPrivilegeEscalation|runAsNonRoot/;
const TABLE = FIELDS.filter(([, , path]) => process.env.POSTERN_TEST_ALL || SPECIAL.test(path));

it.for(TABLE)('%s, in %j at %s', TIME, async ([controlName, places, path, values, listed], { skip }) => {
  const kyverno = (await kyvernoCommand()) ?? skip('Kyverno needs micromamba');
  // At the level restricted, Volume Types would deny each host path.
  const level = controlName === 'HostPath Volumes' ? 'baseline' : 'restricted';
  const pods = specsFor(places, path, values).map((spec) => ({ spec }));

  expect(await differences(kyverno, level, exclusionsFor(controlName, places, path, listed), pods)).toEqual([]);
});

it('an earlier exclusion changes which container one without images excuses', TIME, async ({ skip }) => {
  const kyverno = (await kyvernoCommand()) ?? skip('Kyverno needs micromamba');
  const controlName = 'Seccomp';
  const exclude = [{ controlName, images: ['tools/*'] }, { controlName }, { controlName, images: ['mesh/*'] }];
  // The last container takes the place of the first, so the second exclusion is spent on it, and `APP` is left.
  const containers = [TOOL, APP, 'mesh/proxy:1'].map((image, index) =>
    withValue(containerWith(`c${index}`, image), context('seccompProfile'), undefined),
  );

  expect(await differences(kyverno, 'restricted', [exclude], [{ spec: { containers } }])).toEqual([]);
});

it('annotations of AppArmor', TIME, async ({ skip }) => {
  const kyverno = (await kyvernoCommand()) ?? skip('Kyverno needs micromamba');
  const prefix = 'container.apparmor.security.beta.kubernetes.io';
  const byName = ['web', 'web2', 'web*', '*'].map((name) => ({
    restrictedField: `metadata.annotations[${prefix}/${name}]`,
    values: ['unconfined'],
  }));
  const exclusions = [{}, { images: ['*'] }, ...byName].map((fields) => [{ controlName: 'AppArmor', ...fields }]);
  const annotated = ['web', 'web2', 'webapp'].map((name) => ({
    annotations: { [`${prefix}/${name}`]: 'unconfined' },
    spec: { containers: [{ name, image: APP }] },
  }));

  expect(await differences(kyverno, 'baseline', exclusions, annotated)).toEqual([]);
});
