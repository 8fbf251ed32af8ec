/**
 * Follows docs/operate/keys.md with the built command, a real Vault, and a stand-in for AWS KMS. After each of its
 * blocks, a new instance of the function denies a violator.
 */
import { spawn } from 'node:child_process';
import { expect, it, onTestFinished } from 'vitest';
import { condaPrograms } from './support/conda.ts';
import { runExamples } from './support/documentation.ts';
import { startKms } from './support/kms-double.ts';
import { freePort, servedProject } from './support/served-project.ts';
import { temporaryFolder } from './support/temporary-folder.ts';

const [vault, jq] = [await condaPrograms('vault=2.0.1'), await condaPrograms('jq=1.8.2')];

async function startVault() {
  const [address, token] = [`127.0.0.1:${await freePort()}`, crypto.randomUUID()];
  const args = ['server', '-dev', `-dev-listen-address=${address}`, `-dev-root-token-id=${token}`];
  const server = spawn(`${vault}/vault`, args, { env: { HOME: temporaryFolder('vault') }, stdio: 'ignore' });
  onTestFinished(() => void server.kill('SIGKILL'));

  // The engine `secret/` is the last thing that a development server sets up.
  const mounted = () => fetch(`http://${address}/v1/sys/mounts/secret`, { headers: { 'x-vault-token': token } });
  await expect.poll(async () => (await mounted()).status, { timeout: 60_000 }).toBe(200);
  return { VAULT_ADDR: `http://${address}`, VAULT_TOKEN: token };
}

it.skipIf(!vault || !jq)(
  'its steps print what they show, and never end enforcement',
  { timeout: 300_000 },
  async () => {
    const kms = await startKms();
    onTestFinished(kms.stop);
    const project = await servedProject({ ...kms.env, ...(await startVault()) }, [vault, jq]);
    onTestFinished(project.stop);
    const [firstKey] = project.publicKeys();
    let exports = '';

    const run = async (script, code) => {
      const keysBefore = project.publicKeys();
      const printed = await project.run(exports + script.replace('<old key>', keysBefore[0]), code);
      exports += script.match(/^export .*\n/gm)?.join('') ?? '';

      // The page says not to deploy between the removal of a leaked key and the sync.
      if (/keys (add|resign|remove)|sync/.test(script) && !script.includes('--leaked')) await project.deploy();
      expect(await project.verdict('debug'), script).toBe('denied');
      return printed;
    };

    expect(await runExamples('docs/operate/keys.md', { run, write: project.write })).toBeGreaterThan(12);
    expect(project.publicKeys()).not.toContain(firstKey);

    // The tokens that Vault's key derives are the same in each sync.
    await run('postern sync');
    const secrets = await project.run('cat .postern/clusters/prod.yaml');
    await run('postern sync && postern verify');
    expect(await project.run('cat .postern/clusters/prod.yaml')).toBe(secrets);
  },
);
