/** The Lambda handler behind API Gateway. The events follow AWS's reference of the payload formats 2.0 and 1.0. */
import { describe, expect, it } from 'vitest';
import { respondToEvent } from '#runtime/serve/lambda/events.ts';
import { httpApiEvent, restApiEvent } from '../../../hosts/lambda-events.ts';

/** Returns the path that the app gets. `proxy` is what the route's greedy parameter has matched. */
async function pathInApp(eventOf, method, { path, stage = '$default', route = '$default', proxy }) {
  const event = eventOf({ method, path, headers: {}, body: '' });
  event.requestContext.stage = stage;
  event.pathParameters = proxy ? { proxy } : null;
  if (eventOf === restApiEvent) event.resource = route;
  else event.routeKey = route.replace(/^\//, 'ANY /');

  const app = { fetch: ({ url }) => new Response(new URL(url).pathname) };
  return (await respondToEvent(app, event, 0)).body;
}

describe.each([
  ['an HTTP API', httpApiEvent],
  ['a REST API', restApiEvent],
])('behind %s', (_, eventOf) => {
  it.each([
    ['POST', '/v1/clusters/prod/token/validate'],
    ['PUT', '/v1/store/prod/facts/prod.json.gz'],
    ['GET', '/formats'],
  ])('%s %s arrives without a declared prefix', async (method, own) => {
    const proxy = own.slice(1);
    for (const routing of [
      { path: `/live${own}`, stage: 'live' },
      { path: `/v1${own}`, stage: 'v1' },
      { path: own, stage: 'v1' },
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
