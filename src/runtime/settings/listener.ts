/** The settings of a Node server's listener and threads. The library has neither, so it reads none of them. */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import { withoutMisplacedSecret } from '#runtime/logins/misplaced-secrets.ts';
import type { Tls } from '#runtime/serve/node';
import { readVariableText } from './variables.ts';

export interface ListenerSettings {
  /** Empty for all addresses of this machine. */
  readonly host: string;
  readonly port: number;
  /** The certificate as its files are now; `undefined` for plain HTTP. Throws when they hold none, or that of another key. */
  readTls(): Tls | undefined;
}

/** docs/reference/settings.md lists the variables. Throws for values that cannot be used. */
export function readListenerSettings(variables: object): ListenerSettings {
  const port = readPort(variables);
  const [cert, key] = ['POSTERN_TLS_CERT', 'POSTERN_TLS_KEY'].map((name) => readVariableText(variables, name));
  if (!cert !== !key) throw new Error('POSTERN_TLS_CERT and POSTERN_TLS_KEY must be set together');

  return {
    host: readVariableText(variables, 'POSTERN_HOST'),
    port,
    readTls: () => withClientCa(cert && key ? readTls(cert, key) : undefined, variables),
  };
}

/** Container platforms such as Cloud Run choose the port, and say it in `PORT`. */
function readPort(variables: object): number {
  const name = readVariableText(variables, 'POSTERN_PORT') === '' ? 'PORT' : 'POSTERN_PORT';
  const port = Number(readVariableText(variables, name) || 8443);
  if (!Number.isInteger(port) || port < 0 || port > 65_535) throw new Error(`${name} must be a port number`);
  return port;
}

/** `POSTERN_THREADS`. Throws for a value that cannot be used. */
export function readThreads(variables: object): number | undefined {
  const text = readVariableText(variables, 'POSTERN_THREADS');
  if (text === '') return undefined;
  const threads = Number(text);
  if (!Number.isInteger(threads) || threads < 1 || threads > 256)
    throw new Error('POSTERN_THREADS must be a whole number from 1 to 256');
  return threads;
}

/** Adds the authorities in the file `POSTERN_TLS_CLIENT_CA`. Throws when it holds none, or the server has no certificate itself. */
export function withClientCa(tls: Tls | undefined, variables: object): Tls | undefined {
  const path = readVariableText(variables, 'POSTERN_TLS_CLIENT_CA');
  if (path === '') return tls;
  if (!tls) throw new Error('POSTERN_TLS_CLIENT_CA needs a server certificate: plain HTTP has no client certificates');
  try {
    const ca = readFileSync(path, 'utf8');
    // With an empty one, Node would trust all public authorities.
    new X509Certificate(ca);
    return { ...tls, ca };
  } catch (error) {
    throw new Error(`POSTERN_TLS_CLIENT_CA must be a file with certificates in PEM: ${withoutMisplacedSecret(error)}`);
  }
}

function readTls(certPath: string, keyPath: string): Tls {
  try {
    const tls = { cert: readFileSync(certPath, 'utf8'), key: readFileSync(keyPath, 'utf8') };
    // Node takes an empty text for none
    if (tls.cert === '' || tls.key === '') throw new Error('a file is empty');
    createSecureContext(tls);
    return tls;
  } catch (error) {
    throw new Error(`POSTERN_TLS_CERT and POSTERN_TLS_KEY cannot be used: ${withoutMisplacedSecret(error)}`);
  }
}
