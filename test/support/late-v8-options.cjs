/**
 * Loaded into each `node` that a test starts. It sets the options of V8 that `POSTERN_TEST_V8_OPTIONS` lists.
 *
 * Node has bytecode for its own modules, but V8 accepts that only under the default options. With the options on the command line, each
 * start of the command compiles about a hundred of those modules. So they are loaded first.
 */
const { isMainThread } = require('node:worker_threads');

/** What the command loads, with all that these modules load themselves. */
const BUILT_INS = ['child_process', 'crypto', 'fs/promises', 'http', 'https', 'os', 'perf_hooks', 'timers/promises', 'zlib'];

// The options are those of the whole process, and some verbs have changed them before they start a thread.
if (isMainThread) {
  for (const name of BUILT_INS) require(`node:${name}`);

  // Unlike `require`, this also loads Node's loader for ES modules.
  import('node:v8').then(({ setFlagsFromString }) => setFlagsFromString(process.env.POSTERN_TEST_V8_OPTIONS ?? ''));
}
