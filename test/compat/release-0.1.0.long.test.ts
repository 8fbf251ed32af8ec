/** Store format 2. */
import { testRelease } from './recorded-release.ts';

await testRelease('ff4c1a5', {
  'pending: revision 2 denies': true,
  canary: true,
  'group: prod denies': false,
  'shadow decides nothing': false,
  exception: false,
});
