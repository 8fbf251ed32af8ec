/** The Terraform of docs/guides/gitops.md, run by OpenTofu, makes a cluster file that fits its secrets. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { tokenDigest } from '#fleet/operations';
import { loadProject } from '#fleet/project';
import { readSigningKey } from '#runtime/bundle';
import { condaPrograms } from '../../support/conda.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { runIn } from '../scaffold/packaged.ts';

const tofu = await condaPrograms('opentofu=1.11.5', 'terraform-provider-tls=4.3.0', 'terraform-provider-random=3.9.0');

/** conda-forge has the providers under the name of Terraform's registry. */
const REST = `terraform {
  required_providers {
    random = {source = "registry.terraform.io/hashicorp/random"}
    tls = {source = "registry.terraform.io/hashicorp/tls"}
  }
}
output "made" {
  value = [local.postern_cluster, random_password.postern.result, tls_private_key.postern.private_key_pem_pkcs8]
  sensitive = true
}
`;

it.skipIf(!tofu)('its file has the public halves of its token and key', { timeout: 120_000 }, async () => {
  const folder = temporaryFolder('terraform');
  const [, example] = /^```hcl\n(.*?)^```/ms.exec(await readFile('docs/guides/gitops.md', 'utf8'));
  await writeFile(join(folder, 'main.tf'), example + REST);
  for (const args of [
    ['init', `-plugin-dir=${tofu}/../plugins`],
    ['apply', '-auto-approve'],
  ])
    await runIn(folder, [join(tofu, 'tofu'), ...args]);
  const [file, token, key] = JSON.parse(await readFile(join(folder, 'terraform.tfstate'), 'utf8')).outputs.made.value;

  await mkdir(join(folder, 'fleet'));
  await writeFile(join(folder, 'fleet/prod.yaml'), file);
  await writeFile(join(folder, 'postern.yaml'), 'store: store\nclusterFolder: fleet\n');
  expect((await loadProject(folder)).clusters.prod.credentials).toEqual([
    { token: tokenDigest(token), key: (await readSigningKey(key)).publicKey },
  ]);
  // The path of a webhook's Service takes no capital letters.
  expect(token).toMatch(/^[a-z\d]{43}$/);
});
