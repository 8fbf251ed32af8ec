/** What the emulators of test/cluster/cloud-stores/cloud-stores.cluster.ts do not do: refuse, stall, page, and expire tokens. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { StoreError } from '#runtime/bundle';
import { openStore } from '#runtime/settings/open-store.ts';
import { parseStoreAddress } from '#runtime/settings/schemes.ts';
import { azureBlobProtocol } from '#runtime/store/rest/azure-blob.ts';
import { gcsProtocol } from '#runtime/store/rest/gcs.ts';
import { restStore } from '#runtime/store/rest/store.ts';
import { transfer } from '#runtime/store/rest/transfer.ts';

const BYTES = Uint8Array.of(1);
const answer = (status, body, headers) => (_, response) => response.writeHead(status, headers).end(body);
const azureError = (status, code) => answer(status, '', { 'x-ms-error-code': code });
const tokenFor = (seconds) => vi.fn(async () => ({ token: 'token', expiresAt: Date.now() + 1000 * seconds }));

const GCS = {
  name: 'Google Cloud Storage',
  protocolAt: (url) => gcsProtocol('bundles', url),
  roles: { read: 'roles/storage.objectViewer', write: 'roles/storage.objectUser' },
  etag: '7',
  conditionOf: ({ url }) => /ifGenerationNotMatch=(\d+)/.exec(url)?.[1],
  missingBucket: answer(404, 'The specified bucket does not exist.'),
  missingObject: answer(404, 'No such object: my-bucket/a'),
  pageOf: (names, nextPageToken) =>
    JSON.stringify({ kind: 'storage#objects', nextPageToken, items: names.map((name) => ({ name, generation: '7' })) }),
};
const AZURE = {
  name: 'Azure Blob Storage',
  protocolAt: (url) => azureBlobProtocol('account', 'bundles', url),
  roles: { read: 'Storage Blob Data Reader', write: 'Storage Blob Data Contributor' },
  etag: '"0x7"',
  conditionOf: ({ headers }) => headers['if-none-match'],
  missingBucket: azureError(404, 'ContainerNotFound'),
  missingObject: azureError(404, 'BlobNotFound'),
  pageOf: (names, marker) =>
    `<EnumerationResults><Blobs><Blob><Name>team/folder</Name><ResourceType>directory</ResourceType></Blob>
    ${names.map((name) => `<Blob><Name>${name}</Name><Properties><Etag>0x7</Etag></Properties></Blob>`).join('')}
    </Blobs>${marker ? `<NextMarker>${marker}</NextMarker>` : '<NextMarker />'}</EnumerationResults>`,
};

async function open({ protocolAt }, handle, options = {}) {
  const server = createServer(handle).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());

  const protocol = protocolAt(`http://127.0.0.1:${server.address().port}`);
  const defaults = { prefix: 'team', login: tokenFor(3600), timeoutMs: 3_600_000, sleep: async () => undefined };
  return restStore({ protocol, ...defaults, ...options });
}

describe.each([GCS, AZURE])('$name', (cloud) => {
  it('when a call is forbidden, the error names the role that it needs', async () => {
    const store = await open(cloud, answer(403));
    const needs = (role) => ({ code: 'denied', message: expect.stringContaining(role) });

    await expect(store.get('a')).rejects.toMatchObject(needs(cloud.roles.read));
    await expect(store.list('')).rejects.toMatchObject(needs(cloud.roles.read));
    await expect(store.putIfAbsent('a', BYTES)).rejects.toMatchObject(needs(cloud.roles.write));
  });

  it('a missing bucket is a failure, and neither a missing key nor a conflict', async () => {
    const store = await open(cloud, cloud.missingBucket);

    await expect(store.get('a')).rejects.toThrow('bundles does not exist');
    await expect(store.putIfMatch('a', BYTES, cloud.etag)).rejects.toThrow('bundles does not exist');
  });

  it('a read reports its progress, and ends when its caller refuses the rest', async () => {
    const headers = { etag: cloud.etag, 'x-goog-generation': cloud.etag, 'content-length': 4 };
    const store = await open(cloud, (_, response) => response.writeHead(200, headers).write('a'));
    const reports = [];
    const onProgress = (etag, part) => {
      reports.push([etag, part]);
      if (part > 0) throw new StoreError('unavailable', 'enough');
    };

    await expect(store.get('a', { onProgress })).rejects.toThrow('enough');
    expect(reports).toEqual([
      [cloud.etag, 0],
      [cloud.etag, 0.25],
    ]);
  });

  it('a read with a current etag sends the condition, and takes 304 as unchanged', async () => {
    const store = await open(cloud, (request, response) =>
      response.writeHead(cloud.conditionOf(request) === cloud.etag ? 304 : 400).end(),
    );

    expect(await store.get('a', { ifNoneMatch: cloud.etag })).toEqual({ kind: 'unchanged' });
  });

  it.each(['', '0', '*'])('a replacement with the etag %j is a conflict, and is not sent', async (etag) => {
    const store = await open(cloud, answer(400));

    expect(await store.putIfMatch('a', BYTES, etag)).toEqual({ kind: 'conflict' });
  });

  it('a listing of two pages has all objects, and no folders', async () => {
    const store = await open(cloud, ({ url }, response) =>
      response.end(url.endsWith('=second') ? cloud.pageOf(['team/b']) : cloud.pageOf(['team/', 'team/a'], 'second')),
    );

    expect(Object.fromEntries(await store.listEtags(''))).toEqual({ a: cloud.etag, b: cloud.etag });
  });

  it('a listing that something else has answered is a failure, and not empty', async () => {
    await expect((await open(cloud, answer(200, '{}'))).list('')).rejects.toThrow('is not a list');
  });
});

it('on Azure, a write to a leased blob is a failure, and not a conflict', async () => {
  const store = await open(AZURE, azureError(412, 'LeaseIdMissing'));

  await expect(store.putIfMatch('a', BYTES, AZURE.etag)).rejects.toThrow('LeaseIdMissing');
});

it("on Google Cloud, a write that an organization's policy forbids is a failure, and not a conflict", async () => {
  const error = {
    message: 'violates constraints/gcp.restrictNonCmekServices',
    errors: [{ reason: 'orgPolicyConstraintFailed' }],
  };
  const store = await open(GCS, answer(412, JSON.stringify({ error })));

  await expect(store.putIfAbsent('a', BYTES)).rejects.toThrow('restrictNonCmekServices');
});

describe('limits', () => {
  const stalls = [
    ['the response', () => undefined],
    ['the body', (_, response) => response.write('a')],
  ];

  it.each(stalls)('when %s stalls, the read fails after the timeout', async (_, handle) => {
    await expect((await open(GCS, handle, { timeoutMs: 50 })).get('a')).rejects.toThrow('no answer in 50 ms');
  });

  it('a chunked body has time while its bytes keep coming, and fails once they stop', async () => {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    onTestFinished(() => vi.useRealTimers() && server.close().closeAllConnections());

    const url = `http://127.0.0.1:${server.address().port}`;
    const checkSize = (_, bytes) => server.emit(`read ${bytes}`);
    const failure = transfer({ method: 'GET', url }, { timeoutMs: 3_000, checkSize }).catch(({ message }) => message);
    const [, response] = await once(server, 'request');

    // Each part earns ten seconds.
    for (const parts of [1, 2, 3]) {
      response.write(Buffer.alloc(200_000));
      await Promise.race([once(server, `read ${parts * 200_000}`), failure]);
      vi.advanceTimersByTime(9_000);
    }
    vi.advanceTimersByTime(6_000);

    expect(await failure).toBe('no answer in 33000 ms');
  });

  it.each([...stalls, ['the login', GCS.missingObject, { login: () => new Promise(() => undefined) }]])(
    "when %s stalls, the caller's signal ends the read",
    async (_, handle, options = {}) => {
      const store = await open(GCS, handle, options);

      await expect(store.get('a', { signal: AbortSignal.timeout(50) })).rejects.toMatchObject({ code: 'unavailable' });
    },
  );

  it('a read whose signal has ended already sends nothing', async () => {
    const server = createServer((_, response) => response.end()).listen(0, '127.0.0.1');
    await once(server, 'listening');
    onTestFinished(() => server.close().closeAllConnections());

    const request = { method: 'GET', url: `http://127.0.0.1:${server.address().port}` };
    const limits = { timeoutMs: 3_600_000, checkSize() {}, signal: AbortSignal.abort(new Error('too late')) };
    await expect(transfer(request, limits)).rejects.toThrow('too late');
  });

  it('a body that is announced as too large is refused before it comes', async () => {
    const store = await open(GCS, (_, response) => response.writeHead(200, { 'content-length': 11 }).flushHeaders());

    await expect(store.get('a', { maxBytes: 10 })).rejects.toMatchObject({ code: 'too-large' });
  });

  it.each([
    [200, 'too-large'],
    [400, 'unavailable'],
  ])('an endless body with the status %d is refused as %s', async (status, code) => {
    const store = await open(GCS, (_, response) => response.writeHead(status).write(Buffer.alloc(2 ** 21)));

    await expect(store.get('a', { maxBytes: 10 })).rejects.toMatchObject({ code });
  });
});

describe('the access token', () => {
  it.each([
    ['is valid for long', 1, 3600, GCS.missingObject],
    ['expires soon', 2, 60, GCS.missingObject],
    ['is refused', 2, 3600, answer(401)],
  ])('when it %s, two rounds of requests sign in %d times', async (_, logins, seconds, handle) => {
    const login = tokenFor(seconds);
    const store = await open(GCS, handle, { login });

    await Promise.allSettled([store.get('a'), store.get('b')]);
    await Promise.allSettled([store.get('a'), store.get('b')]);

    expect(login).toHaveBeenCalledTimes(logins);
  });

  it('after a failed login, the error says how to sign in, and the next request tries again', async () => {
    const login = tokenFor(3600).mockRejectedValueOnce(new Error('no credentials'));
    const store = await open(GCS, GCS.missingObject, { login });

    await expect(store.get('a')).rejects.toThrow('gcloud auth application-default login');
    expect(await store.get('a')).toEqual({ kind: 'missing' });
  });

  it('an endpoint without HTTPS is refused before any login', async () => {
    await expect(openStore('gs://bundles', { POSTERN_STORE_ENDPOINT: 'http://127.0.0.1' })).rejects.toThrow('https://');
  });
});

it.each(['gs://', 'gs://bundles/a/../b', 'gs://bundles?x', 'azblob://bundles', 'azblob://other.example/bundles'])(
  'the address %s is refused with the valid forms',
  (address) => expect(() => parseStoreAddress(address)).toThrow('azblob://<account>/<container>[/<prefix>]'),
);

it('a token that lacks a permission is renewed at a bounded rate, and outlasts a failed login', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  onTestFinished(() => vi.useRealTimers());
  const login = tokenFor(3600);
  const store = await open(GCS, answer(403, ''), { login });
  const loginsAfter = async (seconds) => {
    vi.advanceTimersByTime(1000 * seconds);
    await expect(store.get('a')).rejects.toThrow(GCS.roles.read);
    return login.mock.calls.length;
  };

  expect([await loginsAfter(0), await loginsAfter(29), await loginsAfter(1)]).toEqual([1, 1, 2]);
  login.mockRejectedValue(new Error('down'));
  expect([await loginsAfter(30), await loginsAfter(1)]).toEqual([3, 3]);
});
