/** The code blocks of docs/start/step-by-step.md, each as its `script` and a pattern for the output that it `shows`. */
import { readFileSync } from 'node:fs';
import { patternOf } from '../../support/documentation.ts';

const BLOCKS = /^```sh(?: cloud)?\n(.*?)^```\n(?:\n```text\n(.*?)\n```)?/gms;
const NAMES = [
  'compile',
  'makeR2',
  'makeS3',
  'publish',
  'deployWorker',
  'deployLambda',
  'connect',
  'apply',
  'see',
  'withoutCluster',
];

export const STEPS = Object.fromEntries(
  [...readFileSync('docs/start/step-by-step.md', 'utf8').matchAll(BLOCKS)].map(([, script, shown], index) => [
    NAMES[index],
    { script, shows: shown && patternOf(shown) },
  ]),
);

/** The step `apply` for a function whose certificate is in tls.crt, as the section on `caBundle` says. */
export const APPLY_WITH_CA = STEPS.apply.script.replace(
  /^ +(?=url:)/gm,
  '$&caBundle: $(openssl base64 -A -in tls.crt)\n$&',
);
