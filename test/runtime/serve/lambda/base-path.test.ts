/** The Lambda handler behind API Gateway. The events follow AWS's reference of the payload formats 2.0 and 1.0. */
import { describe, expect, it } from 'vitest';
import { respondToEvent } from '#runtime/serve/lambda/events.ts';
import { functionUrlEvent, httpApiEvent, loadBalancerEvent, restApiEvent } from '../../../hosts/lambda-events.ts';

/** Returns the path that the app gets. `proxy` is what the route's greedy parameter has matched. */
async function pathInApp(eventOf, method, { path, stage, route = '$default', proxy }) {
  const event = eventOf({ method, path, headers: {}, body: '' });
  if (stage) event.requestContext.stage = stage;
  event.pathParameters = proxy ? { proxy } : null;
  if (event.routeKey) event.routeKey = route.replace(/^\//, 'ANY /');
  else if (eventOf !== loadBalancerEvent) event.resource = route;

  const app = { fetch: ({ url }) => new Response(new URL(url).pathname) };
  return (await respondToEvent(app, event, 0)).body;
}

const firstPayloadEvent = (sent) => ({ ...restApiEvent(sent), version: '1.0' });

describe.each([
  ['an HTTP API', httpApiEvent],
  ['an HTTP API with payload 1.0', firstPayloadEvent],
  ['a REST API', restApiEvent],
])('behind %s', (_, eventOf) => {
  it.each([
    ['POST', '/v1/clusters/prod/token/validate'],
    ['PUT', '/v1/store/prod/facts/prod.json.gz'],
    ['GET', '/formats'],
  ])('%s %s arrives without a declared prefix', async (method, own) => {
    const proxy = own.slice(1);
    for (const routing of [
      { path: own, stage: 'v1' },
      { path: `/live${own}`, stage: 'live', route: '/{proxy+}', proxy },
      { path: `/team/admission${own}`, stage: 'live', route: '/{proxy+}', proxy },
      { path: `/live/admission${own}`, stage: 'live', route: '/admission/{proxy+}', proxy },
      { path: `/admission${own}`, route: own },
    ])
      expect(await pathInApp(eventOf, method, routing), JSON.stringify(routing)).toBe(own);
  });

  it.each([
    { path: '/other/status' },
    { path: '/other/status', route: '/{proxy+}', proxy: 'other/status' },
    { path: '/v1/clusters/status', route: '/v1/clusters/{proxy+}', proxy: 'status' },
  ])('%j keeps its path', async (routing) => {
    expect(await pathInApp(eventOf, 'GET', routing)).toBe(routing.path);
  });
});

describe('a first segment with the name of the stage', () => {
  it.each([
    { kind: 'an HTTP API', eventOf: httpApiEvent, stage: 'live' },
    { kind: 'an HTTP API whose stage is named like our own prefix', eventOf: httpApiEvent, stage: 'v1' },
    { kind: 'an HTTP API with payload 1.0', eventOf: firstPayloadEvent, stage: 'live' },
  ])('is cut off behind $kind', async ({ eventOf, stage }) => {
    for (const own of ['/status', '/v1/clusters/prod/token/validate'])
      expect(await pathInApp(eventOf, 'GET', { path: `/${stage}${own}`, stage })).toBe(own);
  });

  it.each([
    { kind: 'a load balancer', eventOf: loadBalancerEvent, path: '/undefined/status' },
    { kind: 'a REST API whose event names no route', eventOf: restApiEvent, path: '/prod/status' },
    { kind: 'a function URL', eventOf: functionUrlEvent, path: '/$default/status' },
    { kind: 'the default stage of an HTTP API', eventOf: httpApiEvent, path: '/$default/status' },
    { kind: 'a REST API', eventOf: restApiEvent, path: '/prod/status', route: '/{proxy+}', proxy: 'prod/status' },
    {
      kind: 'a route that has matched it',
      eventOf: httpApiEvent,
      path: '/live/status',
      stage: 'live',
      route: '/{proxy+}',
      proxy: 'live/status',
    },
  ])('stays behind $kind, so that it gets around no rule for a path', async ({ eventOf, ...routing }) => {
    expect(await pathInApp(eventOf, 'GET', routing)).toBe(routing.path);
  });
});
