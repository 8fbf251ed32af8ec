/** Names in exceptions, where `*` stands for any characters, or none: `runner-*` matches `runner-a7` and `runner-`. */

export function isPattern(name: string): boolean {
  return name.includes('*');
}

/** Whether `name` is `pattern`, or matches it. It never backtracks, because `name` comes from a request. */
export function matchesName(pattern: string, name: string): boolean {
  if (!isPattern(pattern)) return pattern === name;
  const [prefix = '', ...inner] = pattern.split('*');
  const suffix = inner.pop() ?? '';
  if (!name.startsWith(prefix) || !name.endsWith(suffix)) return false;
  let position = prefix.length;
  for (const part of inner) {
    const found = name.indexOf(part, position);
    if (found < 0) return false;
    position = found + part.length;
  }
  return position <= name.length - suffix.length;
}

/** A pattern as a regular expression without anchors, which means the same in JavaScript and in RE2. */
export function regexOfName(pattern: string): string {
  return regexWith('[\\s\\S]*', pattern);
}

function regexWith(wildcard: string, pattern: string): string {
  return pattern
    .split('*')
    .map((part) => part.replace(/[\\^$.+?()[\]{}|]/g, '\\$&'))
    .join(wildcard);
}

/**
 * An RE2 pattern for the images that the `images` of an exception name, as a Pod spells them. A name without a tag or digest stands for all.
 * In a tag, `*` stands for no slash: `agent:*` must not match `agent:5000/other`, whose registry is `agent:5000`.
 */
export function imageRegex(images: readonly string[]): string {
  const regexOf = (image: string): string => {
    const tag = /[:@][^/]*$/.exec(image)?.[0] ?? '';
    const name = image.slice(0, image.length - tag.length);
    return regexWith('[^:@]*', name) + regexWith('[^/]*', tag);
  };
  return `^(?:${images.map(regexOf).join('|')})(?:[:@][^/]*)?$`;
}
