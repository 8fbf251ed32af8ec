/** Options of esbuild that shorten the start of the Lambda function. `npm run bench -- cold` measures them. */
import { join } from 'node:path';
import type { Plugin } from 'esbuild';

/**
 * An `import` of one of Node's modules reads all its exports, and so loads those that Node defers. For `node:http` that
 * is the whole HTTP client, for the sake of `WebSocket`. With `require`, an export is read when it is used.
 */
export const requiredBuiltins: Plugin = {
  name: 'required-builtins',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^node:/ }, ({ path, kind }) =>
      kind === 'require-call' ? undefined : { path, namespace: 'builtin', sideEffects: false },
    );
    onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => ({ contents: `module.exports = require('${path}');` }));
  },
};

/**
 * What the AWS SDK loads with `import()`: the sources of credentials after the environment, and event streams. Lambda
 * puts the credentials into the environment, so V8 would parse all these for nothing.
 */
const SDK_EXTRAS = [
  ...['http', 'ini', 'process', 'sso', 'web-identity'].map((source) => `@aws-sdk/credential-provider-${source}`),
  '@smithy/credential-provider-imds',
  '@smithy/core/event-streams',
];

/** The source of `sdk-extras.mjs`. */
export const SDK_EXTRAS_SOURCE: string = SDK_EXTRAS.map((name) => `export * from '${name}';`).join('\n');

/** Leaves them to that file. */
export const lazySdkExtras: Plugin = {
  name: 'lazy-sdk-extras',
  setup: ({ onResolve }) =>
    onResolve({ filter: /^@(aws-sdk|smithy)\// }, ({ path, kind }) =>
      kind === 'dynamic-import' && SDK_EXTRAS.includes(path) ? { path: './sdk-extras.mjs', external: true } : undefined,
    ),
};

/** Replaces the web streams for gzip with Node's own zlib. */
export const nodeZlib: Plugin = {
  name: 'node-zlib',
  setup: ({ onResolve }) =>
    onResolve({ filter: /^\.\/gzip-streams\.ts$/ }, ({ resolveDir }) => ({
      path: join(resolveDir, '../serve/node/gzip-zlib.ts'),
    })),
};
