/**
 * Lets clusters share a compiled condition when they differ only in their *affixes*: the long string arguments of
 * `startsWith` and `endsWith`, such as registries and domains.
 *
 * No pass needs more of an affix than its length. So a condition is compiled with a placeholder for each, and each
 * cluster fills in its own. `image.startsWith('registry.example/')` is compiled as
 * `image.startsWith(§00000000000000000000)`. The result is right for any strings of these lengths, because the passes
 * know nothing else about them.
 *
 * This only saves postern's own time to compile a fleet's filters. conditions.ts builds the template, caches what the
 * passes make of it, and fills that in.
 */
import { memo } from '#engine/values';
import { type Roots, STRING_SHAPE } from './shapes.ts';
import type { FilterTest } from './tests.ts';
import { arg, ident, mapArgs, method, type Node, nodesOf } from './tree/node.ts';

/** Tests with placeholders in place of their affixes. */
export interface AffixTemplate {
  readonly tests: readonly FilterTest[];
  /** The shape of each placeholder: a string with a `maxLength`, from which the size test bounds its cost. */
  readonly variables: Roots;
  /** Puts the literals back into CEL that was made of `tests`. */
  fill(text: string): string;
}

/**
 * cel-go counts the cost of a string in steps of ten characters. An affix of one step keeps its literal, because
 * `comparePrefixes` reads it.
 */
const LENGTH_STEP = 10;
/** Matches a placeholder. Literals are written in ASCII, so none contains this text. */
const PLACEHOLDER = /§\d+/g;

/** Caches the affixes of a tree by its text. All shipped policies together have about fifty trees with an affix. */
const literals = memo<readonly Node[]>(500);
const templates = memo<Node>(500);

/** Replaces each affix in the tests' `objection` with a placeholder variable. */
export function affixTemplate(tests: readonly FilterTest[]): AffixTemplate {
  const trees = new Map(tests.map(({ objection }) => [objection.text, objection]));
  const affixes = new Map([...trees.values()].flatMap(affixesIn).map((affix) => [affix.text, affix]));
  const placeholders = [...affixes.values()].map(({ text, value }, index) => {
    const maxLength = Math.ceil(String(value).length / LENGTH_STEP) * LENGTH_STEP;
    // Passes choose by the length of a text, so the name is about as long as the literal.
    return { literal: text, maxLength, name: `§${String(index).padStart(maxLength, '0')}` };
  });

  const names = new Map(placeholders.map(({ literal, name }) => [literal, name]));
  const templatesByText = new Map<string, Node>();
  for (const [text, tree] of trees) {
    const used = affixesIn(tree).map((affix) => names.get(affix.text));
    if (used.length === 0) continue;

    const template = templates(`${used} ${text}`, () => withPlaceholders(tree, names));
    templatesByText.set(text, template);
  }

  const literalsByName = new Map(placeholders.map(({ literal, name }) => [name, literal]));
  return {
    tests: tests.map((test) => {
      const objection = templatesByText.get(test.objection.text);
      return objection ? { ...test, objection } : test;
    }),
    variables: new Map(placeholders.map(({ name, maxLength }) => [name, { ...STRING_SHAPE, maxLength }])),
    fill: (text) => text.replace(PLACEHOLDER, (name) => literalsByName.get(name) as string),
  };
}

/** Fills each placeholder with `''`. The result compiles if the condition does with any other affixes. */
export function withEmptyAffixes(text: string): string {
  return text.replace(PLACEHOLDER, "''");
}

/** A quick test on the text: `sWith(` is the end of both `startsWith(` and `endsWith(`. */
const mayHaveAffix = ({ text }: Node): boolean => text.includes('sWith(');

/** Whether a node calls `startsWith` or `endsWith` with a literal of more than `LENGTH_STEP` characters. */
function isAffixTest({ kind, name, args: [, affix] }: Node): boolean {
  const isLong = typeof affix?.value === 'string' && affix.value.length > LENGTH_STEP;
  return kind === 'method' && (name === 'startsWith' || name === 'endsWith') && isLong;
}

/** Returns the literals of all affix tests in a tree. */
function affixesIn(tree: Node): readonly Node[] {
  if (!mayHaveAffix(tree)) return [];
  return literals(tree.text, () => nodesOf(tree).flatMap((part) => (isAffixTest(part) ? arg(part, 1) : [])));
}

/** Replaces each affix with its placeholder. `names` maps the CEL text of a literal to the placeholder's name. */
function withPlaceholders(tree: Node, names: ReadonlyMap<string, string>): Node {
  if (!mayHaveAffix(tree)) return tree;
  if (!isAffixTest(tree)) return mapArgs(tree, (part) => withPlaceholders(part, names));
  return method(tree.name, withPlaceholders(arg(tree), names), ident(names.get(arg(tree, 1).text) as string));
}
