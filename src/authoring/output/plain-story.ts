/** The story of a decision as plain JSON, with values as texts. */
import { type Application, formatCelValue, type Part } from '#compiler/explain';

/** The longest text of a value. */
const MOST = 1_000;

export function plainStory({ steps, ...application }: Application): object {
  return {
    ...application,
    steps: steps.map(({ field, name, cost, result, part, patch }) => ({
      field,
      ...(name === undefined ? {} : { name }),
      cost,
      value: formatCelValue(result, MOST),
      ...(part ? { parts: part.parts.map(plainPart), turns: plainTurns(part) } : {}),
      ...(patch ? { patch } : {}),
    })),
  };
}

function plainPart(part: Part): object {
  const { outline, result, cost, parts } = part;
  return {
    text: outline.text,
    ...(result === undefined ? {} : { cost, value: formatCelValue(result, MOST) }),
    ...(parts.length > 0 ? { parts: parts.map(plainPart) } : {}),
    ...(part.turns.length > 0 ? { turns: plainTurns(part) } : {}),
  };
}

function plainTurns({ turns }: Part): readonly object[] {
  return turns.map(({ variables, parts }) => ({
    variables: Object.fromEntries(variables.map(([name, value]) => [name, formatCelValue(value, MOST)])),
    parts: parts.map(plainPart),
  }));
}
