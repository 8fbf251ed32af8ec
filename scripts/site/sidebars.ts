/** The site's sidebars. The index pages give their order and their names, so that one list serves both. */
import { posix } from 'node:path';
import { byCategory, type ShippedPolicy } from '#authoring/catalog/shipped.ts';

/** VitePress's `SidebarItem`. */
interface Item {
  readonly text: string;
  readonly link?: string;
  readonly collapsed?: boolean;
  readonly items?: readonly Item[];
}

const BACK: Item = { text: 'Back to the manual', link: '/' };

/** The sidebars by the path below which each is shown. `read` returns the text of a file of the repository. */
export function sidebars(
  read: (path: string) => string,
  shipped: readonly ShippedPolicy[],
): Record<string, readonly Item[]> {
  const ofIndex = (folder: string): readonly Item[] => indexSidebar(folder, read(`${folder}/README.md`));
  return {
    '/policies/': policySidebar(shipped),
    '/docs/maintainers/': [BACK, ...ofIndex('docs/maintainers')],
    '/': ofIndex('docs'),
  };
}

/** A group for each section of an index, with an item for each row like `| [Install](start/install.md) | … |`. */
function indexSidebar(folder: string, index: string): readonly Item[] {
  const [, ...sections] = index.split(/^## /m);
  return sections.map((section) => ({
    text: section.slice(0, section.indexOf('\n')).trim(),
    collapsed: false,
    items: [...section.matchAll(/^\| \[(.+?)\]\((.+?)\.md\)/gm)].map(([, text = '', path = '']) => ({
      text: text.replaceAll('`', ''),
      link: posix.join('/', folder, path),
    })),
  }));
}

function policySidebar(shipped: readonly ShippedPolicy[]): readonly Item[] {
  const categories = byCategory(shipped).map(([category, policies]) => ({
    text: category,
    collapsed: true,
    items: policies.map(({ name }) => ({ text: name, link: `/policies/${name}/` })),
  }));
  return [BACK, { text: 'All shipped policies', link: '/docs/reference/policies' }, ...categories];
}
