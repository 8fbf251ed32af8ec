/** Says which settings of a file an upgrade changes, so that nobody has to find them in a diff. */
import { parse as parseToml } from 'smol-toml';
import { isList, isObject, type Json, parseJson, stringifyJson } from '#engine/values';
import { readConfiguration } from '../read-configuration.ts';

/** By the path of a setting, like `provider.memorySize`: its value as text. */
type Settings = ReadonlyMap<string, string>;
type Entry = readonly [path: string, value: string];

const NOT_SET = '(not set)';

/** Lines like `provider.memorySize: 512 -> 1024`. None for a file that is not YAML, JSON or TOML, such as a hook. */
export function changedSettings(name: string, before: string, after: string): readonly string[] {
  const [old, now] = [settingsOf(name, before), settingsOf(name, after)];

  return [...new Set([...old.keys(), ...now.keys()])]
    .filter((path) => old.get(path) !== now.get(path))
    .filter((path) => !isInOneSidedItem(path, old, now))
    .map((path) => `${path}: ${shown(old.get(path), now.get(path))}`);
}

/** A script of several lines would fill the screen. */
function shown(before = NOT_SET, after = NOT_SET): string {
  const short = (value: string): string => (value.includes('\\n') ? '(a script)' : value);
  return short(before) === short(after) ? 'another script' : `${short(before)} -> ${short(after)}`;
}

/** An item that is new or gone, such as a step of a workflow, gets one line, and not one for each of its fields. */
function isInOneSidedItem(path: string, old: Settings, now: Settings): boolean {
  const items = Array.from(path.matchAll(/\](?=\.)/g), ({ index }) => path.slice(0, index + 1));
  return items.some((item) => old.has(item) !== now.has(item));
}

function settingsOf(name: string, text: string): Settings {
  const values = readValues(name, text);
  return new Map(values === undefined ? [] : entriesOf(values, ''));
}

/** Returns `undefined` for an invalid text, and for a file of another type. */
function readValues(name: string, text: string): Json | undefined {
  if (name.endsWith('.toml')) return readToml(text);
  return /\.(?:ya?ml|json)$/.test(name) ? readConfiguration(text) : undefined;
}

function readToml(text: string): Json | undefined {
  try {
    // Through JSON, a date becomes a string.
    return parseJson(JSON.stringify(parseToml(text)));
  } catch {
    return undefined;
  }
}

function entriesOf(value: Json, path: string): readonly Entry[] {
  if (isObject(value))
    return Object.entries(value).flatMap(([key, inner]) => entriesOf(inner, path === '' ? key : `${path}.${key}`));

  if (!isList(value) || !value.some(isObject)) return [[path, stringifyJson(value)]];

  return value.flatMap((item, index) => {
    const itemPath = `${path}[${labelOf(item) ?? index}]`;
    return [[itemPath, 'present'] as const, ...entriesOf(item, itemPath)];
  });
}

/** What tells an item of a list from the others: the name of a variable, a container, a binding or a step, or what the step does. */
export function labelOf(item: Json): string | undefined {
  if (!isObject(item)) return undefined;
  const { name, id, binding, uses, run } = item;

  const action = typeof uses === 'string' ? uses.split('@')[0] : undefined;
  const command = typeof run === 'string' ? run.split('\n')[0] : undefined;
  return [name, id, binding, action, command].find((label) => typeof label === 'string');
}
