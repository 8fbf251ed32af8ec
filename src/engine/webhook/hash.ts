/** Eight hexadecimal digits: the 32-bit FNV-1a hash of the JSON text. */
export function hashOf(value: unknown): string {
  let hash = 0x811c9dc5;
  const text = JSON.stringify(value);
  for (let index = 0; index < text.length; index++) {
    const codePoint = text.codePointAt(index) ?? 0;
    if (codePoint > 0xffff) index++;
    hash = Math.imul(hash ^ codePoint, 0x01000193);
  }
  return (hash >>> 0).toString(16).padStart(8, '0');
}
