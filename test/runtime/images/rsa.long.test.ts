/** RSA signatures with each hash that a KMS offers. The real cosign says which are valid. */
import { generateKeyPairSync, sign as signBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { shipped } from '../../support/images/documents.ts';
import { push, sign } from '../../support/images/signing.ts';
import { openCosign } from './cosign.ts';
import { startScanDecider } from './scan-decider.ts';

const cosign = await openCosign();
afterAll(() => cosign?.close());

const [own, other] = [1, 2].map(() => generateKeyPairSync('rsa', { modulusLength: 2048 }));
const pem = own.publicKey.export({ type: 'spki', format: 'pem' });

it.skipIf(!cosign).each([
  { hash: 'sha256', by: 'its key', key: own, isValid: true },
  { hash: 'sha384', by: 'its key', key: own, isValid: true },
  { hash: 'sha512', by: 'its key', key: own, isValid: true },
  { hash: 'sha512', by: 'another key', key: other, isValid: false },
])('a signature with $hash by $by is valid: $isValid', async ({ hash, key, isValid }) => {
  const { registry, ask } = await startScanDecider(
    {},
    { pem, policies: shipped('image-signatures'), attestor: 'image-signatures' },
  );
  const signer = { sign: (text) => signBytes(hash, Buffer.from(text), key.privateKey).toString('base64') };
  const image = await sign(push(registry), signer, 'legacy');

  await writeFile(join(cosign.home, 'cosign.pub'), pem);
  const verifying = cosign.verify(image.pinned, '--new-bundle-format=false', `--signature-digest-algorithm=${hash}`);
  const byCosign = await verifying.then(Boolean, ({ stderr }) => stderr);

  expect(byCosign).toEqual(isValid || expect.stringContaining('no matching signatures'));
  expect(await ask(image)).toMatch(isValid ? /^admitted/ : /not made with the attestor's key/);
});
