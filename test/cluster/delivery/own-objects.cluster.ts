/** What `sync`, `join` and `status` print gets postern's own objects into a cluster whose policies stand in the way. */
import { expect, it, onTestFinished } from 'vitest';
import { inEnv, NATIVE, object, policy, withParam } from '../../support/fixtures/manifests.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { openProject } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';
import { verdictOn } from './judge.ts';

const IN_SHOP = withParam({ name: 'names', namespace: 'shop' });
const NOT_FORBIDDEN = 'object.metadata.name != params.data.forbidden';
const HAS_OWNER = 'object.metadata.?labels.?owner.hasValue()';

function on(resources, more = {}) {
  const resourceRules = [{ apiGroups: ['*'], apiVersions: ['v1'], operations: ['CREATE', 'UPDATE'], resources }];
  return { ...more, spec: { ...more.spec, matchConstraints: { resourceRules } } };
}

async function openShop() {
  const cluster = await borrowCluster();
  onTestFinished(() => cluster.stop());
  const project = await openProject({ prod: cluster });
  await project.run(`kubectl config use-context prod
    kubectl create namespace shop
    kubectl label namespace shop env=prod
    kubectl -n shop create configmap names --from-literal forbidden=bad`);
  return { ...project, cluster };
}

const exceptionsIn = (text) => text.match(/\{"apiVersion":"postern.dev.*\}/g).map((line) => JSON.parse(line));

it('sync prints the exceptions for verdicts that depend on facts and on the writer', async () => {
  const { run, declare, setPolicies, cluster } = await openShop();
  const policies = [
    policy(
      'owners',
      `request.name == 'postern-sync' || ${HAS_OWNER}`,
      on(['rolebindings'], { ...inEnv('prod'), ...NATIVE }),
    ),
    policy(
      'frozen',
      "namespaceObject.metadata.name != 'shop' || request.name != 'postern-facts'",
      on(['rolebindings']),
    ),
    policy('writers', "request.userInfo.username != 'ci'", on(['roles', 'rolebindings'])),
  ];
  await declare({ prod: { facts: 'live', timeoutSeconds: 25 } });
  await setPolicies(...policies);
  await run('postern sync');

  policies.push(policy('names', NOT_FORBIDDEN, IN_SHOP));
  await setPolicies(...policies);
  const output = await run('postern sync', 1);
  expect(output).toMatch(/denies postern's Role shop\/postern-facts: [^;]*'writers'/);

  await setPolicies(...policies, exceptionsIn(output));
  await run('postern sync');
  await soon(async () => expect(await verdictOn(cluster, object('ConfigMap', 'bad'))).toContain("'names'"));
});

it('join prints the exceptions for its namespace and for the Secrets in it', async () => {
  const { run, declare, setPolicies, cluster } = await openShop();
  const owners = policy('owners', HAS_OWNER, on(['namespaces', 'secrets']));
  await declare({ prod: { timeoutSeconds: 25 } });
  await setPolicies(owners);
  // A sync would create the namespace before its policies are enforced.
  await run('postern publish && postern connect prod && kubectl apply -f prod-webhooks.yaml');
  await soon(async () => expect(await verdictOn(cluster, object('Secret', 'a'))).toContain("'owners'"));

  const output = await run('postern join prod', 2);
  expect(output).toMatch(/denies postern's Namespace postern: .*'owners'/);
  expect(output).not.toMatch(/[\w+/]{40}/);

  await setPolicies(owners, exceptionsIn(output));
  await run('postern sync && postern join prod');
});

/** No Pod runs here, so the context `sender` stands in for one. */
const JOIN_WITH_SENDER = `echo 'image: registry.example/postern:1' >> postern.yaml
  postern join prod
  kubectl config set-credentials sender --token admin
  kubectl config set users.sender.act-as system:serviceaccount:postern:postern-sender
  kubectl config set-context sender --cluster prod --user sender`;

it.each(['live', 'snapshot'])(
  'with %s facts and failClosed, the printed steps restore deleted roles',
  async (facts) => {
    const { run, declare, setPolicies, cluster } = await openShop();
    const kinds = ['roles', 'rolebindings', 'clusterroles', 'clusterrolebindings'];
    const selection = `${kinds} --all-namespaces --field-selector metadata.name=postern-facts`;
    const violatorVerdict = () => verdictOn(cluster, object('ConfigMap', 'bad'));
    const compliantVerdict = () => verdictOn(cluster, object('ConfigMap', 'good'));

    // The audit's role would let the sender list the param too.
    await declare({
      prod: { facts, audit: false, failClosed: true, failClosedWithoutProof: true, timeoutSeconds: 25 },
    });
    if (facts === 'snapshot') await run(JOIN_WITH_SENDER);
    await setPolicies(policy('names', NOT_FORBIDDEN, on([...kinds, 'configmaps'], IN_SHOP)));
    await run('postern sync && postern sync --dry-run');
    const installed = await run(`kubectl get ${selection} -o name`);
    expect(installed.trim().split('\n')).toHaveLength(4);

    await run(`kubectl delete ${selection}`);
    if (facts === 'snapshot') await run('postern facts push prod --context sender', 1);
    await soon(async () => expect(await compliantVerdict()).toContain('failed calling webhook'));

    const [, step] = /`(postern sync[^`]*)`/.exec(await run('postern status', 1));
    await run(step);
    expect(await run(`kubectl get ${selection} -o name`)).toBe(installed);
    await soon(async () => expect(await compliantVerdict()).toBe('admitted'));
    expect(await violatorVerdict()).toContain("'names'");
  },
);
