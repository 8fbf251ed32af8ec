/** Writes the table of the lists that Kyverno merges, by asking its own library. Needs Go and its module proxy. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { apiVersionOf, BUILTIN_RESOURCES } from '#engine/kubernetes';

const TABLE = 'src/importer/kyverno/mutate/merge-keys.json';

/** `version` is that of sigs.k8s.io/kustomize/kyaml in Kyverno's go.mod, such as `v0.21.1`. */
export function writeMergeKeys(root: string, version: string): void {
  const folder = mkdtempSync(join(tmpdir(), 'postern-merge-keys-'));
  try {
    copyFileSync(join(root, 'scripts/data/merge-keys.go'), join(folder, 'main.go'));
    writeFileSync(join(folder, 'go.mod'), `module data\n\nrequire sigs.k8s.io/kustomize/kyaml ${version}\n`);

    const printed = execFileSync('go', ['run', '-mod=mod', '.'], {
      cwd: folder,
      input: JSON.stringify(BUILTIN_RESOURCES.map((resource) => [apiVersionOf(resource), resource.kind])),
      stdio: ['pipe', 'pipe', 'inherit'],
      encoding: 'utf8',
    });

    writeFileSync(join(root, TABLE), JSON.stringify(JSON.parse(printed), null, 2));
    execFileSync('npx', ['biome', 'format', '--write', TABLE], { cwd: root, stdio: 'inherit' });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
