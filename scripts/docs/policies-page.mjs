/** `npm run docs`: writes docs/reference/policies.md from the folders in policies/, docs/reference/cli.md, the JSON Schemas, and the Terraform module's policies. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { policiesPage } from '../../src/authoring/catalog/page.ts';
import { readShippedPolicies } from '../../src/authoring/catalog/shipped.ts';
import { cliPage } from './cli-page.ts';
import { SCHEMAS } from './schemas.ts';
import { TERRAFORM_POLICIES, terraformPolicies } from './terraform-policies.ts';

const root = process.cwd();

const built = pathToFileURL(join(root, 'dist/'));
await writeFile(join(root, 'docs/reference/policies.md'), policiesPage(await readShippedPolicies({ built })));
await writeFile(join(root, 'docs/reference/cli.md'), await cliPage());
for (const [name, schema] of Object.entries(SCHEMAS))
  await writeFile(join(root, `docs/schemas/${name}.json`), `${JSON.stringify(schema, null, 2)}\n`);
await writeFile(join(root, TERRAFORM_POLICIES), await terraformPolicies());
