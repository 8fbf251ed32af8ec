/** Seeded stories of a cluster that gets its webhooks through Git. Each scene ends with the cluster enforcing. */
import { expect } from 'vitest';
import { random } from '../../support/random.ts';
import { soon } from '../harness/soon.ts';
import { callApi } from '../production/api.ts';
import { collectionPath } from './judge.ts';
import { FAIL_MODES } from './stage.ts';

/** Changes the policies and settings, so that webhooks, conditions and variables are added, renamed and dropped. */
function edit(state, chance) {
  const next = (present, choices) => chance.pick(choices.filter((choice) => String(choice) !== String(present)));
  state.violator = `bad-${chance.int(1_000_000)}`;
  state.conditions = next(state.conditions, [[], ['first'], ['second'], ['first', 'third']]);
  state.trial = next(state.trial, [undefined, 'a', 'b']);
  state.mutatedEnv = next(state.mutatedEnv, [undefined, 'a', 'b']);
  state.variables = next(state.variables, [[], ['A'], ['B']]);
}

async function deliverEdit(stage, chance) {
  edit(stage.state, chance);
  await stage.exportFiles();
  await stage.reconcile();
}

/** Webhooks also serve the previous revision, so it takes two changes until one of them is dropped. */
async function deliverTwoEdits(stage, chance) {
  await deliverEdit(stage, chance);
  await deliverEdit(stage, chance);
}

async function suspendDirectly(stage) {
  await stage.run('postern suspend prod --context prod');
  await stage.expectOpen();
}

const outageIn = (failMode) => async (stage, chance) => {
  Object.assign(stage.state, { failMode, broad: chance.pick(['webhook', 'native']) });
  await deliverEdit(stage, chance);
  await stage.expectEnforcing();

  await stage.stopFunction();
  await stage.run('KUBECONFIG=/dev/null postern suspend prod --out clusters');
  await stage.reconcile();
  await stage.expectOpen();

  await stage.startFunction();
  await deliverEdit(stage, chance);
};

/** What people do with kubectl. Argo CD keeps an added condition, as the manual says, so only Flux gets that one. */
const KUBECTL_EDITS = [
  { op: 'replace', path: '/webhooks/0/timeoutSeconds', value: 3 },
  { op: 'remove', path: '/webhooks/0/rules' },
  { op: 'remove', path: '/webhooks/0' },
  { op: 'add', path: '/webhooks/0/matchConditions', value: [{ name: 'never', expression: 'false' }], isAddition: true },
];

export const SCENES = {
  async 'a direct suspension, and later changes'(stage, chance) {
    await suspendDirectly(stage);
    await stage.reconcile();
    await deliverTwoEdits(stage, chance);
  },

  async 'changes while a direct suspension lasts'(stage, chance) {
    await suspendDirectly(stage);
    edit(stage.state, chance);
    await stage.exportFiles();
    await deliverEdit(stage, chance);
  },

  async 'a direct sync, and exports again'(stage, chance) {
    edit(stage.state, chance);
    await stage.syncDirectly();
    await stage.expectEnforcing();
    await deliverTwoEdits(stage, chance);
  },

  async 'an edit with kubectl'(stage, chance) {
    const possible = KUBECTL_EDITS.filter(({ isAddition }) => !isAddition || stage.applier.removesAdditions);
    const { isAddition: _, ...operation } = chance.pick(possible);
    await stage.run(
      `kubectl patch validatingwebhookconfiguration postern --type=json -p '[${JSON.stringify(operation)}]'`,
    );
    await stage.reconcile();
  },

  async 'a policy against our own objects comes and goes'(stage, chance) {
    Object.assign(stage.state, { broad: chance.pick(['webhook', 'native']), lacksSender: true });
    await deliverEdit(stage, chance);
    await stage.expectEnforcing();

    // The present webhooks judge the new sender, because they do not exclude its namespace. So it comes second.
    Object.assign(stage.state, { broad: undefined, lacksSender: false });
    await deliverEdit(stage, chance);
    await stage.expectEnforcing();
    await stage.exportFiles();
    await soon(() => stage.reconcile());
    await stage.run('kubectl -n postern get deployment/postern-facts clusterrole/postern-audit');
  },

  async 'a third manager sets a label after a direct suspension'(stage) {
    await suspendDirectly(stage);
    await stage.reconcile();

    const metadata = { name: 'postern', labels: { owner: 'platform' } };
    const label = { apiVersion: 'admissionregistration.k8s.io/v1', kind: 'ValidatingWebhookConfiguration', metadata };
    // Not through kubectl, which would take over the fields of Argo CD's client-side apply, and then remove them.
    await callApi(stage.cluster, `${collectionPath(label)}/postern?fieldManager=Terraform`, label, 'PATCH');

    const status = await stage.run('postern status || true');
    expect(status).toMatch(/^prod /m);
    expect(status).not.toContain('kubectl apply --server-side');
  },

  ...Object.fromEntries(Object.keys(FAIL_MODES).map((mode) => [`an outage with ${mode}`, outageIn(mode)])),
};

/** Plays each of the named scenes once, in an order that depends on the seed. */
export async function playStory(stage, seed, names = Object.keys(SCENES)) {
  const chance = random(seed);
  const played = [];
  await (chance.chance(0.5) ? stage.syncDirectly() : Promise.resolve());
  await deliverEdit(stage, chance);

  for (const left = [...names]; left.length > 0; ) {
    const [name] = left.splice(chance.int(left.length), 1);
    played.push(name);
    try {
      await SCENES[name](stage, chance);
      await stage.expectEnforcing();
    } catch (cause) {
      throw new Error(`seed ${seed}, after: ${played.join('; ')}`, { cause });
    }
  }
}
