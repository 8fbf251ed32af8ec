/** Where the playground's files are, and what it shares with the site of the manual if it is published there. */

// The address of the page can lack its last slash, so files are found beside this script.
export const ICON_URL = new URL('icon.svg', import.meta.url).href;
export const EXAMPLES_URL = new URL('examples.json', import.meta.url).href;

/** Only the site's copy of the page has this link (scripts/site). */
export const MANUAL_URL = document.querySelector<HTMLLinkElement>('link[rel="help"]')?.href;

/** Follows the site's switch for dark mode, which VitePress keeps under this key. */
export function followSiteTheme(): void {
  try {
    const theme = localStorage.getItem('vitepress-theme-appearance');
    if (theme === 'dark' || theme === 'light') document.documentElement.style.colorScheme = theme;
  } catch {
    // Site data is blocked, so the site has kept no choice either.
  }
}
