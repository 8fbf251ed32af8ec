/** `npm run demo [-- --output json]`: the demonstration of `src/apps/cli/demo.ts` over this repository's policies. */
import { parseArgs } from 'node:util';
import { demo } from '../../src/apps/cli/demo.ts';

function output() {
  try {
    const { values } = parseArgs({ options: { output: { type: 'string', short: 'o', default: 'text' } } });
    if (values.output === 'text' || values.output === 'json') return values.output;
  } catch {
    // Falls through to the usage.
  }
  process.stderr.write('usage: npm run demo -- [--output text|json]\n');
  return process.exit(2);
}

const asked = output();

/** What the demonstration shows of the library: policies that change Pods, one that warns, and some that deny. */
const CHANGING = ['default-resource-requests', 'inject-sidecar', 'security-context-defaults'];
const DENYING = ['host-namespaces', 'image-registries', 'privileged-containers', 'required-labels'];
const policies = [
  ...[...CHANGING, 'latest-tag'].flatMap((name) => [`${name}/policy.yaml`, `${name}/binding.yaml`]),
  ...DENYING.flatMap((name) => [`${name}/policy.yaml`, `${name}/deny.yaml.off`]),
  'image-registries/params.yaml',
  'required-labels/params.yaml',
].map((path) => `policies/${path}`);
process.exitCode = await demo({ policies, objects: 'scripts/demo/demo.yaml', output: asked });
