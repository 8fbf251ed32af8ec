/** The real cosign. Its defaults call public services, so each is set to a server on loopback, which is also its proxy. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { condaPrograms } from '../../support/conda.ts';
import { newSigstore } from '../../support/images/signing.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** `undefined` without micromamba. `strays` lists what it asked of that server. */
export async function openCosign(version = '3.0.4') {
  const bin = await condaPrograms(`cosign=${version}`);
  if (!bin) return undefined;
  const home = temporaryFolder('cosign');
  const strays = [];
  const refuse = ({ url, socket }) => strays.push(url) && socket.destroy();
  const sink = createServer(refuse).on('connect', refuse);
  await once(sink.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${sink.address().port}`;
  const env = {
    HOME: home,
    COSIGN_PASSWORD: '',
    TUF_MIRROR: url,
    HTTP_PROXY: url,
    HTTPS_PROXY: url,
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  const run = (...args) => promisify(execFile)(join(bin, 'cosign'), args, { cwd: home, env });
  await writeFile(join(home, 'root.json'), JSON.stringify((await newSigstore()).root));
  const services = {
    mediaType: 'application/vnd.dev.sigstore.signingconfig.v0.2+json',
    rekorTlogConfig: { selector: 'ANY' },
  };
  await writeFile(join(home, 'services.json'), JSON.stringify(services));
  const formats = {
    bundle: ['--signing-config=services.json'],
    legacy: [
      '--new-bundle-format=false',
      '--use-signing-config=false',
      '--tlog-upload=false',
      `--rekor-url=${url}`,
      `--fulcio-url=${url}`,
      `--oidc-issuer=${url}`,
    ],
  };
  return {
    home,
    strays,
    env,
    /** Runs `cosign attest` with a user's arguments, and those that keep it offline. */
    attestWith: (format, ...args) =>
      run(
        'attest',
        '--oidc-disable-ambient-providers',
        ...(format === 'bundle' ? ['--trusted-root=root.json'] : []),
        ...formats[format],
        ...args,
      ),
    generateKey: () => run('generate-key-pair'),
    sign: (image, format) =>
      run(
        'sign',
        '-y',
        '--key=cosign.key',
        '--trusted-root=root.json',
        '--oidc-disable-ambient-providers',
        ...formats[format],
        image,
      ),
    async attest(image, type, predicate) {
      await writeFile(join(home, 'predicate.json'), JSON.stringify(predicate));
      const flags = ['--key=cosign.key', '--trusted-root=root.json', '--oidc-disable-ambient-providers'];
      await run('attest', '-y', ...flags, ...formats.bundle, `--type=${type}`, '--predicate=predicate.json', image);
    },
    verify: (image, ...flags) =>
      run(
        'verify',
        '--key=cosign.pub',
        '--trusted-root=root.json',
        '--insecure-ignore-tlog',
        `--rekor-url=${url}`,
        ...flags,
        image,
      ),
    close: () => Promise.all([sink.close(), rm(home, { recursive: true })]),
  };
}
