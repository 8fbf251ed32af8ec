/** `npm run test:times`: where the time went. `-- --all` also lists the short files, and `-- --slowest` only ten. */
import { recordedTimes } from '../../test/support/times.ts';
import { slowestFiles, timesTable } from './times-table.ts';

const SMALL_SECONDS = 10;

const times = recordedTimes();
if (times === '') console.log('Nothing was measured yet. Run .ci/run, `npm test` or `npm run test:cluster` first.');
else if (process.argv.includes('--slowest')) console.log(slowestFiles(times).join('\n'));
else console.log(timesTable(times, process.argv.includes('--all') ? 0 : SMALL_SECONDS));
