import { createPrivateKey } from 'node:crypto';
import { fromPem } from '#runtime/bundle';
import { readVariableText, SettingError } from './variables.ts';

/** `POSTERN_UNSEALING_KEY`: the private key for tokens of clusters, in PEM; `undefined` when it is absent. Throws for anything else. */
export function readUnsealingKey(variables: object): string | undefined {
  const pem = readVariableText(variables, 'POSTERN_UNSEALING_KEY');
  if (pem === '') return undefined;
  if (curveOf(pem) === 'prime256v1') return pem;
  throw new SettingError(
    'POSTERN_UNSEALING_KEY must be the private key that `postern init` wrote into .postern/unsealing-key.pem',
  );
}

function curveOf(pem: string): string | undefined {
  try {
    const key = createPrivateKey({ key: Buffer.from(fromPem(pem)), format: 'der', type: 'pkcs8' });
    return key.asymmetricKeyDetails?.namedCurve;
  } catch {
    return undefined;
  }
}
