/**
 * The files of the site: the README, and all that its links lead to. Each keeps its path in the repository, so the
 * Markdown needs no links other than those that work on GitHub.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { codeBlock } from './markdown.ts';
import { withThemedPictures } from './themed-pictures.ts';

/** Code, which is left as it is, or a link up to the end of its path: `](path`, `src="path` or `srcset="path`. */
const CODE_OR_LINK = /^ *```[\s\S]*?^ *```$|`[^`\n]+`|(\]\(| src(?:set)?=")(?![a-z]+:|#)([^)"#\s]+)/gm;

interface SiteFile {
  /** Below site/pages. */
  readonly path: string;
  readonly read: () => string | Buffer;
}

/**
 * Contents by their path below site/pages. `generated` has pages that replace the repository's file of the same path.
 * Throws for a link to a file that does not exist.
 */
export function linkedFiles(root: string, generated: ReadonlyMap<string, string>): Map<string, string | Buffer> {
  const files = new Map<string, string | Buffer>();
  // A Set's iterator also visits what is added during the loop.
  const sources = new Set(['README.md']);

  for (const source of sources) {
    const { path, read } = siteFile(root, source);
    const content = generated.get(source) ?? read();
    const follow = (code: string, opening?: string, link = ''): string => {
      if (opening === undefined) return code;

      const target = posix.join(posix.dirname(path), link).replace(/\/$/, '');
      if (!statSync(join(root, target), { throwIfNoEntry: false }))
        throw new Error(`${source} links to ${link}, which does not exist`);

      sources.add(target);
      const published = siteFile(root, target).path.replace(/^public\//, '');
      return `${opening}./${posix.relative(posix.dirname(path), published)}`;
    };
    files.set(path, typeof content === 'string' ? withThemedPictures(content).replace(CODE_OR_LINK, follow) : content);
  }
  return files;
}

/** How the site shows a file or a folder of the repository. */
function siteFile(root: string, source: string): SiteFile {
  const bytes = () => readFileSync(join(root, source));
  const text = () => String(bytes()).replaceAll('\r\n', '\n');

  if (statSync(join(root, source)).isDirectory())
    return { path: `${source}/index.md`, read: () => listing(root, source) };
  if (source.endsWith('.md')) return { path: source.replace(/README\.md$/, 'index.md'), read: text };
  if (/\.(png|svg)$/.test(source)) return { path: source, read: bytes };
  // Editors fetch a JSON Schema by its address, so it is published as it is.
  if (source.endsWith('.json')) return { path: `public/${source}`, read: bytes };

  // A browser would download such a file, so it gets a page that shows it. The search leaves that page out.
  const page = () => `---\nsearch: false\n---\n\n# ${source}\n\n${codeBlock(posix.extname(source).slice(1), text())}\n`;
  return { path: `${source}.md`, read: page };
}

/** A page with links to the Markdown files of a folder. */
function listing(root: string, folder: string): string {
  const names = readdirSync(join(root, folder)).filter((name) => name.endsWith('.md'));
  const links = names.sort().map((name) => {
    const [, title = name] = /^# (.+)$/m.exec(readFileSync(join(root, folder, name), 'utf8')) ?? [];
    return `- [${title}](${name})`;
  });
  return `# ${folder}\n\n${links.join('\n')}\n`;
}
