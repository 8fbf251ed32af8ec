/** The settings of VitePress. `npm run site` first collects the pages in site/pages: see scripts/site. */
import { defineConfig, type MarkdownRenderer } from 'vitepress';
import sidebar from '../pages/sidebars.json';
import { boostOfHit, renderForSearch } from './search.ts';

const base = process.env['SITE_BASE'] ?? '/';
const { GITHUB_SERVER_URL, GITHUB_REPOSITORY } = process.env;

/** GitHub's anchor of a heading, so that a link works in both places. */
function slugify(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\w\- ]/g, '')
    .replaceAll(' ', '-');
}

/** Keeps Vue from evaluating `{{ … }}` in inline code, such as an expression of a GitHub workflow. */
function keepInlineCode(markdown: MarkdownRenderer): void {
  markdown.renderer.rules.code_inline = (tokens, index) =>
    `<code v-pre>${markdown.utils.escapeHtml(tokens[index].content)}</code>`;
}

export default defineConfig({
  title: 'postern',
  description: 'Kubernetes admission policies for many clusters, from one serverless function.',
  base,
  srcDir: 'pages',
  outDir: 'dist',
  head: [['link', { rel: 'icon', href: `${base}playground/icon.svg` }]],
  // One shared file for the sidebars, instead of a copy in each page.
  metaChunk: true,
  // Otherwise each visit downloads all the pages that the sidebar shows.
  router: { prefetchLinks: false },
  // The largest file is the index of the search, which loads only when somebody searches.
  vite: { build: { chunkSizeWarningLimit: 2000 } },
  // The examples of the front page need the room of its outline.
  transformPageData(page) {
    if (page.relativePath === 'index.md') page.frontmatter['aside'] = false;
    // For style.css.
    if (page.relativePath === 'docs/reference/policies.md') page.frontmatter['pageClass'] = 'catalog';
  },
  markdown: {
    anchor: { slugify },
    // On GitHub, `{…}` at the end of a line is text.
    attrs: { disable: true },
    config: keepInlineCode,
  },
  themeConfig: {
    logo: '/playground/icon.svg',
    nav: [
      { text: 'Tutorial', link: '/docs/start/tutorial' },
      { text: 'Recipes', link: '/docs/guides/recipes' },
      { text: 'Policies', link: '/docs/reference/policies' },
      { text: 'Playground', link: '/playground/index.html', target: '_self' },
      ...(GITHUB_REPOSITORY ? [{ text: 'GitHub', link: `${GITHUB_SERVER_URL}/${GITHUB_REPOSITORY}` }] : []),
    ],
    sidebar,
    outline: [2, 3],
    search: {
      provider: 'local',
      options: {
        // A hit has all the words, as users expect of a search.
        miniSearch: { searchOptions: { combineWith: 'AND', boostDocument: boostOfHit } },
        _render: renderForSearch,
      },
    },
  },
});
