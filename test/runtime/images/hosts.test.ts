import { expect, it } from 'vitest';
import { allowedUrl } from '#runtime/images/hosts.ts';

const LISTS = { tokenHosts: ['auth.test'], redirectHosts: ['*.blobs.test'] };
const follow = (location, list, registry = 'registry.test') =>
  allowedUrl(location, new URL(`https://${registry}/v2/`), registry, list, LISTS).href;

it.each([
  ['https://auth.test/token', 'tokenHosts'],
  ['https://a.blobs.test/1', 'redirectHosts'],
  ['https://registry.test/other', 'redirectHosts'],
])('%s is among the %s', (location, list) => {
  expect(follow(location, list)).toBe(location);
});

it.each([
  ['http://auth.test/token', 'tokenHosts', 'not plain HTTPS'],
  ['http://registry.test/token', 'tokenHosts', 'not plain HTTPS'],
  ['http://not-localhost/token', 'tokenHosts', 'not plain HTTPS', 'not-localhost'],
  ['http://localhost.test/token', 'tokenHosts', 'not plain HTTPS', 'localhost.test'],
  ['https://user@auth.test/token', 'tokenHosts', 'not plain HTTPS'],
  ['https://:password@auth.test/token', 'tokenHosts', 'not plain HTTPS'],
  ['file:///token', 'tokenHosts', 'not plain HTTPS'],
  ['https://a.blobs.test/token', 'tokenHosts', 'tokenHosts'],
  ['https://auth.test.other.test/token', 'tokenHosts', 'tokenHosts'],
  ['https://otherblobs.test/1', 'redirectHosts', 'redirectHosts'],
  ['https://auth.docker.io/token', 'tokenHosts', 'tokenHosts', 'docker.io.test'],
  ['https://other.s3.dualstack.us-east-1.amazonaws.com/1', 'redirectHosts', 'redirectHosts', 'docker.io'],
  ['https://docker-images-prod.s3.elb.amazonaws.com/1', 'redirectHosts', 'redirectHosts', 'docker.io'],
])('%s is not among the %s', (location, list, reason, registry) => {
  expect(() => follow(location, list, registry)).toThrow(reason);
});
