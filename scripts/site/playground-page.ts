/**
 * Adapts the playground's index.html to a site below `base`. It gets a link to the manual, and whole paths, because
 * some hosts also serve it as `/playground`, where relative ones would miss its folder.
 */
export function playgroundPage(html: string, base: string): string {
  return html
    .replaceAll(/ (href|src)="/g, ` $1="${base}playground/`)
    .replace('</head>', `  <link rel="help" href="${base}" />\n  </head>`);
}
