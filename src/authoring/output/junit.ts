/** Results as JUnit XML, which CI systems show as tests. */

export interface JunitCase {
  /** Cases with the same group are shown together. */
  readonly group: string;
  readonly name: string;
  readonly place?: { readonly file: string; readonly line: number } | undefined;
  /** Tells it from other cases with its name. By default, the file does. */
  readonly origin?: string | undefined;
  readonly failures: readonly string[];
  /** Why it did not run. */
  readonly skipped?: string | undefined;
}

export function junitText(suite: string, cases: readonly JunitCase[]): string {
  const items = withUniqueNames(cases).map(({ group, name, place, failures, skipped }) => {
    // CI services link to the source by these attributes, though strict schemas lack them.
    const where = place ? ` file="${xml(place.file)}" line="${place.line}"` : '';
    const body = (text: string): string => xml(place ? `${place.file}:${place.line}: ${text}` : text);
    const head = `  <testcase classname="${xml(group)}" name="${xml(name)}"${where}`;
    const message = failures.join('\n');
    const failure =
      failures.length === 0 ? '' : `    <failure message="${xml(message)}" type="failure">${body(message)}</failure>\n`;
    const inner = skipped === undefined ? failure : `    <skipped>${body(skipped)}</skipped>\n`;
    return inner === '' ? `${head}/>\n` : `${head}>\n${inner}  </testcase>\n`;
  });
  const failed = cases.filter(({ failures }) => failures.length > 0).length;
  const skips = cases.filter(({ skipped }) => skipped !== undefined).length;
  const head = `<testsuite name="${xml(suite)}" tests="${cases.length}" failures="${failed}" errors="0" skipped="${skips}">`;
  return `<?xml version="1.0" encoding="UTF-8"?>\n${head}\n${items.join('')}</testsuite>\n`;
}

/**
 * GitLab shows only the first case of a group and name, which can hide a failure. So cases that share both get their
 * origin after the name, and a number if that is not enough. Other names stay as they are.
 */
function withUniqueNames(cases: readonly JunitCase[]): readonly JunitCase[] {
  const keyOf = (group: string, name: string): string => `${xml(group)}\n${xml(name)}`;
  const counts = new Map<string, number>();
  for (const { group, name } of cases) counts.set(keyOf(group, name), (counts.get(keyOf(group, name)) ?? 0) + 1);

  /** How often each name was wanted. The names that are unique already are taken first. */
  const uses = new Map([...counts].filter(([, count]) => count === 1));

  return cases.map((junitCase) => {
    const { group, name, place, origin = place?.file } = junitCase;
    if (counts.get(keyOf(group, name)) === 1) return junitCase;

    const wanted = origin === undefined ? name : `${name} (${origin})`;
    let unique = wanted;
    let number = uses.get(keyOf(group, wanted)) ?? 0;
    while (uses.has(keyOf(group, unique))) unique = `${wanted} #${++number}`;

    uses.set(keyOf(group, unique), 1).set(keyOf(group, wanted), Math.max(1, number));
    return { ...junitCase, name: unique };
  });
}

const XML: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;', '\n': '&#10;' };

/** A text for an attribute or an element of XML or HTML. */
export function xml(text: string): string {
  // XML has no control characters, not even as references.
  return text.replace(/[&<>"\n\ufffe\uffff\p{Cs}]|[^\P{Cc}\n\t]/gu, (character) => XML[character] ?? '');
}
