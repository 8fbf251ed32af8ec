/** The command is built in chunks, in which a library for CommonJS has other exports than in the sources. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';

it('the built command asks the proxy for a tunnel', async () => {
  const proxy = createServer().on('connect', (_, socket) => socket.end('HTTP/1.1 403 -\r\n\r\n'));
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const folder = temporaryFolder('proxy');
  onTestFinished(() => void proxy.close());
  await writeFile(join(folder, 'postern.yaml'), `store: s3://bundles\npublicKeys: [ed25519:${'A'.repeat(43)}]\n`);

  const address = `127.0.0.1:${proxy.address().port}`;
  const env = {
    HTTPS_PROXY: `http://${address}`,
    AWS_ENDPOINT_URL: `https://${address}`,
    AWS_REGION: 'us-east-1',
    AWS_ACCESS_KEY_ID: 'a',
    AWS_SECRET_ACCESS_KEY: 'b',
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  const running = promisify(execFile)(process.execPath, ['dist/postern.mjs', 'history', '-C', folder], { env });

  await expect(running).rejects.toThrow(/opens no tunnel to .*: it answers 403/);
});
