/** The browser of this machine, for tests of the pages. */

import { existsSync } from 'node:fs';
import { type Browser, chromium } from 'playwright-core';
import { missing } from '../../support/missing.ts';

const PLACES = [
  process.env['CHROMIUM'] ?? '',
  '/usr/bin/chromium',
  '/usr/bin/chromium-browser',
  '/usr/bin/google-chrome',
  '/Applications/Google Chrome.app/Contents/MacOS/Google Chrome',
];

/** Absent on a machine without one. */
export const browserPath =
  PLACES.find((path) => path !== '' && existsSync(path)) ??
  missing('Chromium: install it, or set CHROMIUM to its path');

export function launchBrowser(): Promise<Browser> {
  // As root, Chromium has no sandbox. Here it only reads our own pages.
  return chromium.launch({ executablePath: browserPath ?? '', args: ['--no-sandbox'] });
}
