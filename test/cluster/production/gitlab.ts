/**
 * A GitLab on loopback: Git over HTTP, the few calls of its API, and gitlab-ci-local as the runner. It is AWS's
 * STS too.
 */
import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { cachedFolder } from '../../hosts/cached-folder.ts';
import { condaPrograms } from '../../support/conda.ts';

const RUNNER = 'gitlab-ci-local@4.75.1';
export const TOKEN = 'of-the-maintainer';

/** A PATH with gitlab-ci-local, and the Node and rsync that it needs. `undefined` without micromamba. */
export async function runnerPath() {
  const [node, rsync] = [await condaPrograms('nodejs=24.16.0'), await condaPrograms('rsync=3.4.1')];
  if (!node) return undefined;

  const folder = await cachedFolder(join(dirname(node), RUNNER), (prefix) =>
    promisify(execFile)('npm', ['install', '--ignore-scripts', '--no-audit', '--prefix', prefix, RUNNER]),
  );
  return [join(folder, 'node_modules/.bin'), node, rsync, process.env.PATH].join(':');
}

/** Serves the bare repositories in `root`. Every role gets `credentials`. With a `jobToken`, only a job may read them. */
export async function startGitLab(root, { accessKeyId, secretAccessKey }, jobToken) {
  /** The answers of the API, by their paths below the project. */
  const api = {};
  /** `<role> <token>` of each sign-in. */
  const signIns = [];

  function assumeRole(form, response) {
    signIns.push(`${form.get('RoleArn')} ${form.get('WebIdentityToken')}`);
    response.end(`<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
      <AccessKeyId>${accessKeyId}</AccessKeyId><SecretAccessKey>${secretAccessKey}</SecretAccessKey>
      </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`);
  }

  function serveGit({ url, method, headers }, input, response) {
    if (url.includes('receive-pack') && headers.authorization !== `Basic ${btoa(`postern:${TOKEN}`)}`)
      return response.writeHead(401, { 'www-authenticate': 'Basic' }).end();
    if (jobToken && headers.authorization !== `Basic ${btoa(`gitlab-ci-token:${jobToken}`)}`)
      return response.writeHead(401, { 'www-authenticate': 'Basic' }).end();

    const [PATH_INFO, QUERY_STRING] = url.split('?');
    const cgi = { PATH_INFO, QUERY_STRING, REQUEST_METHOD: method, CONTENT_TYPE: headers['content-type'] };
    const settings = { GIT_PROJECT_ROOT: root, GIT_HTTP_EXPORT_ALL: '1', GIT_PROTOCOL: headers['git-protocol'] };
    const env = { PATH: process.env.PATH, REMOTE_USER: 'postern', ...cgi, ...settings };
    const output = execFileSync('git', ['http-backend'], { env, input, maxBuffer: 2 ** 26 });

    response.setHeader('content-type', /Content-Type: (.*)/.exec(output)[1]);
    response.end(output.subarray(output.indexOf('\r\n\r\n') + 4));
  }

  const server = createServer(async (request, response) => {
    const body = await buffer(request);
    if (request.url === '/') return assumeRole(new URLSearchParams(String(body)), response);
    if (request.url.includes('.git/')) return serveGit(request, body, response);

    const answer = request.headers['private-token'] === TOKEN && api[request.url.replace('/api/v4/projects/7/', '')];
    response.writeHead(answer ? 200 : 404).end(JSON.stringify(answer));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');

  return { url: `http://127.0.0.1:${server.address().port}`, api, signIns, stop: () => void server.close() };
}
