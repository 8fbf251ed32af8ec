/** A `<picture>` follows the system's dark mode, as GitHub needs it. The site has a switch of its own. */

const PICTURE =
  /<picture>\s*<source media="\(prefers-color-scheme: dark\)" srcset="([^"]+)">\s*<img ([^>]+)>\s*<\/picture>/g;

/** Replaces each such picture of a page with both images, of which the site's style sheet shows one. */
export function withThemedPictures(page: string): string {
  return page.replace(PICTURE, (_, darkSource: string, attributes: string) => {
    const ofDark = attributes.replace(/src="[^"]+"/, () => `src="${darkSource}"`);
    return `<p><img class="when-light" ${attributes}><img class="when-dark" ${ofDark}></p>`;
  });
}
