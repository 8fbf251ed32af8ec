/** The projects that an upgrade meets: the choices of `init`, and what a team edits afterwards. */
import fs from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { SEED, VERSION } from './release.ts';

const OWN_URL = 'https://postern.internal.example.com';
const SERVICE_URL = 'https://postern.postern.svc';

const DELIVERIES = ['--context prod', '--context prod --prefilter', '--out manifests', '--gitops'];

/** `deliveries` are the further flags that go with it, of which the seed takes one. */
const PLATFORMS = [
  { flags: '--context prod', deliveries: ['', '--prefilter'] },
  { flags: '--store s3://bundles' },
  { flags: `--store s3://bundles/fleet --url ${OWN_URL}` },
  { flags: '--store r2://abc/bundles --url https://postern.example.com' },
  { flags: `--store s3://bundles --url ${SERVICE_URL}`, deliveries: DELIVERIES.slice(0, 3) },
  { flags: '--store gs://bundles', since: '0.6.0' },
  { flags: `--store s3://bundles --platform node --url ${OWN_URL}`, since: '0.6.0' },
  { flags: `--store azblob://account/bundles --url ${OWN_URL}:8443`, since: '0.6.0' },
];

const WORKFLOW = /^\.github\/workflows\/policies/;
const PIPELINE = /^\.gitlab\/policies/;

/** Each is `[name, files, text, replacement]`. An edit that finds no such file or text changes nothing. */
const EDITS = [
  ['another url', /postern\.yaml$/, /^(?:# )?url: .*/m, (line) => `url: ${otherUrl(line)}`],
  ['no live facts', /postern\.yaml$/, /^sealingKey: .*\n/m, ''],
  ['more replicas', /^(?:admission\/)?values\.yaml$/, 'replicas: 2', 'replicas: 3'],
  ['alarms by mail', /serverless\.yml$/, '# Subscription', 'Subscription'],
  ['a sampled log', /wrangler\.toml$/, '[vars]\n', '$&POSTERN_LOG_SAMPLE = "0.1"\n'],
  ['more instances', /^(?:admission\/)?service\.yaml$/, 'maxScale: "20"', 'maxScale: "40"'],
  ['own runners', WORKFLOW, /ubuntu-latest/g, 'self-hosted'],
  ['another schedule', WORKFLOW, '17 * * * *', '5 */2 * * *'],
  ['a variable', WORKFLOW, /(?<=name: Run postern\n {6}env:\n.*\n)/, '        HTTPS_PROXY: http://proxy:3128\n'],
  ['a step before the sync', WORKFLOW, '    - name: Run postern\n', '    - run: ./connect-to-vpn\n$&'],
  ['a step after the sync', WORKFLOW, '  doctor:\n', '    - name: Tell the team\n      run: ./notify\n$&'],
  ['own runners on GitLab', PIPELINE, '  timeout: 30m\n', '$&  tags: [private]\n'],
];

/** A server in each cluster gets a load balancer in front of it, and any other function moves behind a Service. */
function otherUrl(line) {
  return line.includes('.svc') ? `${OWN_URL}:9443` : SERVICE_URL;
}

function draw(arbitrary, index) {
  return fc.sample(fc.noBias(arbitrary), { seed: SEED * 1000 + index, numRuns: 1 })[0];
}

/** One project for each platform. Its two sets of edits complement each other, so each platform meets each edit. */
export const PROJECTS = PLATFORMS.filter(({ since = VERSION }) => isAtLeast(since)).map((platform, index) => {
  const { flags, deliveries = DELIVERIES } = platform;
  const choices = fc.tuple(
    fc.constantFrom(...deliveries),
    fc.constantFrom('', '--name staging'),
    fc.constantFrom('', '', isAtLeast('0.6.0') ? '--ci gitlab' : ''),
  );
  const some = draw(fc.subarray(EDITS), index);

  return {
    flags: [flags, ...draw(choices, index)].filter(Boolean).join(' '),
    editSets: [some, EDITS.filter((edit) => !some.includes(edit))],
  };
});

function isAtLeast(version) {
  return VERSION.localeCompare(version, 'en', { numeric: true }) >= 0;
}

/** The paths of the files below a folder, without those of Git. */
export function filesIn(folder) {
  return fs
    .readdirSync(folder, { recursive: true })
    .filter((path) => !path.startsWith('.git/') && fs.statSync(join(folder, path)).isFile());
}

/** `root` is the repository, whose project is in `admission`. Returns the names of the edits that changed a file. */
export function applyEdits(root, edits) {
  const applied = [];
  for (const path of filesIn(root))
    for (const [name, files, text, replacement] of edits) {
      if (!files.test(path.replace('admission/.git', '.git'))) continue;

      const before = fs.readFileSync(join(root, path), 'utf8');
      const after = before.replace(text, replacement);
      fs.writeFileSync(join(root, path), after);
      if (after !== before) applied.push(name);
    }
  return applied;
}
