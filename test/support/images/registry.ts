/** A registry on loopback whose content and faults a test sets. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';

export const sha256 = (text) => `sha256:${createHash('sha256').update(text).digest('hex')}`;
export const INDEX = 'application/vnd.oci.image.index.v1+json';

/**
 * Options, which may change while it runs: `referrers`, `token`, `login` (`user:password`; Basic without `token`), `redirect`, `delayMs`,
 * `hasBareIndex`, `clientWritesIndex`, and `fault(path, request)`, which can return `[status, body, headers]`, a promise, or a function like those of `FAULTS`.
 */
export async function startRegistry(options = {}) {
  const files = new Map();
  const referrers = new Map();
  const requests = [];
  const answer = (path, { host: asked, authorization }) => {
    const isUser = !options.login || authorization === `Basic ${btoa(options.login)}`;
    if (path === '/token') return isUser ? [200, '{"token":"issued"}'] : [401];
    if (asked === host) {
      if (options.token && authorization !== 'Bearer issued')
        return [401, '', { 'www-authenticate': `Bearer realm="http://${options.realm ?? host}/token",service="test"` }];
      if (!options.token && !isUser) return [401, '', { 'www-authenticate': 'Basic realm="test"' }];
      if (options.redirect && path.includes('/blobs/')) return [307, '', { location: `http://${blobHost}${path}` }];
    }
    if (options.referrers && path.includes('/referrers/')) return [200, index(path), { 'content-type': INDEX }];
    if (path === '/v2/') return [200, '{}'];
    const text = files.get(path);
    if (text === undefined) return [404];
    const type = /"mediaType":"([^"]+)"/.exec(text)?.[1] ?? 'application/octet-stream';
    return [200, text, { 'content-type': type, 'docker-content-digest': sha256(text) }];
  };
  const index = (path) => JSON.stringify({ schemaVersion: 2, mediaType: INDEX, manifests: referrers.get(path) ?? [] });
  const handle = async (request, response) => {
    const { url, method, headers } = request;
    const [path] = url.split('?');
    requests.push({ path, method, ...headers });
    const fault = await options.fault?.(path, request);
    if (typeof fault === 'function') return fault(response, answer(path, headers)[1] ?? '');
    const [status, body = '', more] = fault || answer(path, headers);
    setTimeout(
      () => response.writeHead(status, { 'content-length': Buffer.byteLength(body), ...more }).end(body),
      options.delayMs ?? 0,
    ).unref();
  };
  const servers = [createServer(handle), createServer(handle)];
  await Promise.all(servers.map((server) => once(server.listen(0, '127.0.0.1'), 'listening')));
  const [host, blobHost] = servers.map((server) => `127.0.0.1:${server.address().port}`);

  const put = (repository, kind, text, tag) => {
    const descriptor = { digest: sha256(text), size: Buffer.byteLength(text) };
    for (const name of [descriptor.digest, tag]) files.set(`/v2/${repository}/${kind}/${name}`, text);
    const { subject, mediaType, artifactType, annotations } = kind === 'manifests' ? JSON.parse(text) : {};
    if (!subject) return descriptor;
    const path = `/v2/${repository}/referrers/${subject.digest}`;
    // Under the fallback tag, cosign 3.0 lists no annotations.
    const listed = { mediaType, artifactType, ...(!options.hasBareIndex && { annotations }), ...descriptor };
    referrers.set(path, [...(referrers.get(path) ?? []), listed]);
    if (!options.referrers && !options.clientWritesIndex)
      files.set(`/v2/${repository}/manifests/${subject.digest.replace(':', '-')}`, index(path));
    return descriptor;
  };
  const close = () => {
    for (const server of servers) server.close().closeAllConnections();
  };
  return { host, blobHost, options, files, referrers, requests, put, handle, close };
}

/** A `fault` that lets the registry take uploads. */
export const acceptPushes = (registry) => async (path, request) => {
  const [, repository, kind, name] = /^\/v2\/(.+)\/(blobs|manifests)\/(.*)$/.exec(path) ?? [];
  if (!['POST', 'PATCH', 'PUT'].includes(request.method)) return undefined;

  const body = String(await buffer(request));
  // A blob is stored under its digest as soon as it comes, so an upload needs no state.
  if (body !== '') registry.put(repository, kind, body, kind === 'manifests' ? name : undefined);
  return request.method === 'PUT' ? [201] : [202, '', { location: `/v2/${repository}/blobs/uploads/1` }];
};
