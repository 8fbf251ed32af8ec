/**
 * Loaded into each `node` that a test starts. The tests run the command about a thousand times, and compiling its code is a third of
 * a short run. So the bytecode of each chunk (scripts/build/command.ts) is cached beside this file, which is a copy in a temporary folder.
 */
const { existsSync, readFileSync, renameSync, writeFileSync } = require('node:fs');
const { join } = require('node:path');
const vm = require('node:vm');

// The benchmarks and `npm run deploy` start their programs by this path, and not by PATH.
if (process.argv[1]?.endsWith('scripts/run.mjs')) process.execPath = join(__dirname, 'node');

const { compileFunction } = vm;
const toSave = [];

function optionsTag() {
  return require('node:v8').cachedDataVersionTag();
}

function digestOf(text) {
  return require('node:crypto').createHash('sha256').update(text).digest('hex');
}

vm.compileFunction = (source, parameters, options) => {
  if (!options?.filename?.startsWith('postern/')) return compileFunction(source, parameters, options);
  // V8 itself compares only the length of the source. The tag stands for V8's options, which some verbs change.
  const tag = optionsTag();
  const file = join(__dirname, `${digestOf(source)}.${tag}`);
  const cachedData = existsSync(file) ? readFileSync(file) : undefined;
  const script = new vm.Script(`(function (${parameters}) {${source}\n})`, { ...options, cachedData });
  // V8 compiles a function at its first call, so the first run of each verb has more bytecode to add.
  const marker = `${file}.${digestOf(String(process.argv[2]))}`;
  if (!existsSync(marker)) toSave.push({ tag, file, marker, script });
  return script.runInThisContext();
};

process.on('exit', () => {
  for (const { file, marker, script } of toSave.filter(({ tag }) => tag === optionsTag())) {
    const unfinished = `${file}.${require('node:crypto').randomUUID()}`;
    writeFileSync(unfinished, script.createCachedData());
    renameSync(unfinished, file);
    writeFileSync(marker, '');
  }
});
