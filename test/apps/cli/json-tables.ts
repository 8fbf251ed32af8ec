/** Compares a command's JSON with the tables of docs/reference/json.md, which have a row for each key. */
import { readFileSync } from 'node:fs';

const SECTIONS = new Map(
  readFileSync('docs/reference/json.md', 'utf8')
    .split(/^#{2,3} /m)
    .map((text) => [text.slice(0, text.indexOf('\n')).toLowerCase().replaceAll(' ', '-'), text]),
);

/** The sections whose keys each have a type. */
export const TYPED = ['check', 'status', 'sync', 'promote-and-rollback', 'history', 'report'];

export const exampleOf = (section) => JSON.parse(/```json\n(.*?)```/s.exec(SECTIONS.get(section))[1]);

function typeAt(section, path) {
  const rows = SECTIONS.get(section).matchAll(/^\| `(\S+)` \| (.+?) \| \S/gm);
  return [...rows].find(([, key]) => key === path)?.[2];
}

/** Lists the keys of a document that the section lacks, or for which it has another type. */
export function mismatches(section, document) {
  const items = Array.isArray(document) ? document.map((item) => [item, '.[]']) : [[document, '']];
  const found = items.flatMap(([item, path]) => compare(item, typeAt(section, path) ?? 'object', section, path));
  return [...new Set(found)];
}

function compare(value, type, section, path) {
  if (value === null || type === 'any') return [];

  const wrong = [`${section} ${path} is not ${type}`];
  if (type.endsWith('[]'))
    return Array.isArray(value)
      ? value.flatMap((item) => compare(item, type.slice(0, -2), section, `${path}[]`))
      : wrong;
  if (type.startsWith('map of '))
    return Object.values(value).flatMap((item) => compare(item, type.replace('map of ', ''), section, path));

  const [, shared] = /\(#(.+)\)/.exec(type) ?? [];
  if (shared) return compare(value, 'object', shared, '');
  if (typeof value !== type || Array.isArray(value)) return wrong;
  if (type !== 'object') return [];

  return Object.entries(value).flatMap(([key, member]) => {
    const memberType = typeAt(section, `${path}.${key}`);
    return memberType ? compare(member, memberType, section, `${path}.${key}`) : `${section} lacks ${path}.${key}`;
  });
}
