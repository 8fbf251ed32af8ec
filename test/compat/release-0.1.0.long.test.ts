/** Store format 2. */
import { testRelease } from './recorded-release.ts';

await testRelease('0.1.0', {
  'pending: revision 2 denies': true,
  canary: true,
  'group: prod denies': false,
  'shadow decides nothing': false,
  exception: false,
});
