/** A team and a release can add the same field in different lines. Merged by lines, the mapping then has it twice. */
import { isNode, isScalar, type Pair, parseAllDocuments, visit } from 'yaml';
import { applyChanges, type TextChange } from '#authoring/files';

/** Deletes the line of each field that repeats an earlier one of its mapping, with the same plain value. */
export function withoutRepeatedKeys(text: string): string {
  const deletions: TextChange[] = [];

  for (const document of parseAllDocuments(text, { uniqueKeys: false })) {
    visit(document, {
      Map(_, { items, flow }) {
        const repeated = items.filter((pair, index) => items.slice(0, index).some((other) => isSameField(pair, other)));
        if (!flow) deletions.push(...repeated.map((pair) => linesOf(pair, text)));
      },
    });
  }
  return applyChanges(text, deletions);
}

function isSameField(first: Pair, second: Pair): boolean {
  const isEqual = (a: unknown, b: unknown): boolean => isScalar(a) && isScalar(b) && a.value === b.value;
  return isEqual(first.key, second.key) && isEqual(first.value, second.value);
}

function linesOf({ key, value }: Pair, text: string): TextChange {
  const [start = 0] = (isNode(key) && key.range) || [];
  const [, end = start] = (isNode(value) && value.range) || [];
  return { start: text.lastIndexOf('\n', start) + 1, end: text.indexOf('\n', end - 1) + 1, text: '' };
}
