/**
 * Removes what API Gateway leaves before the function's own path: a named stage, a custom domain's base path, or the
 * fixed part of a route such as `ANY /admission/{proxy+}`.
 *
 * Only a prefix that the event declares is removed. Otherwise `/anything/status` would get around a rule that the
 * gateway has for `/status`.
 */
import type { LambdaEvent } from 'hono/aws-lambda';

/** The fields by which an event says how it was routed. Those of a function URL or a load balancer declare no prefix. */
interface Routing {
  /** `1.0` or `2.0` from an HTTP API or a function URL. A REST API and a load balancer send none. */
  readonly version?: string;
  /** Payload format 2.0: `ANY /{proxy+}`, or `$default`. */
  readonly routeKey?: string;
  /** Payload format 1.0: `/{proxy+}`. */
  readonly resource?: string;
  readonly pathParameters?: Readonly<Record<string, string | undefined>> | null;
  readonly requestContext: { readonly stage?: string };
}

/** The paths of `app.ts`: reviews, the store routes, and the operator's routes, which have one segment. */
const OWN_PATH = /^\/(?:v1\/(?:clusters|store)\/|[^/]+$)/;

/** Returns the event with the function's own path: `/live/healthz` in the stage `live` becomes `/healthz`. */
export function withoutBasePath(event: LambdaEvent): LambdaEvent {
  const [field, path] = 'rawPath' in event ? ['rawPath', event.rawPath] : ['path', event.path];
  if (OWN_PATH.test(path)) return event;

  const ownPath = shorterPaths(path, event as Routing).find((candidate) => OWN_PATH.test(candidate));
  return ownPath === undefined ? event : { ...event, [field]: ownPath };
}

/** Lists the ends of a path that remain without a declared prefix, the longest first. */
function shorterPaths(path: string, event: Routing): string[] {
  const { routeKey, resource, pathParameters } = event;

  // The route has matched the last segments of the path. A greedy parameter, `{proxy+}`, can stand for several.
  const route = resource ?? routeKey ?? '';
  const greedyName = /\{([^/]+)\+\}$/.exec(route)?.[1] ?? '';
  const greedySegments = pathParameters?.[greedyName]?.split('/').length ?? 1;
  const routeSegments = route.split('/').length - 1;

  // Any part of the route before that parameter can be the prefix, as in `/admission/v1/{proxy+}`.
  const matched = path.split('/').slice(-(routeSegments - 1 + greedySegments));
  const withinRoute = Array.from({ length: routeSegments }, (_, start) => `/${matched.slice(start).join('/')}`);

  // If the greedy parameter has the whole path, then a first segment like the stage's name is the caller's own.
  const stage = stageInPath(event);
  const hasStage = stage && path.startsWith(`/${stage}/`) && path !== `/${pathParameters?.[greedyName]}`;
  return hasStage ? [path.slice(`/${stage}`.length), ...withinRoute] : withinRoute;
}

/**
 * Returns the stage that AWS puts before the path. Only an HTTP API does that, and only for a named stage. A REST API
 * has its stage in `requestContext.path` alone.
 */
function stageInPath({ version, requestContext: { stage } }: Routing): string | undefined {
  return version === undefined || stage === '$default' ? undefined : stage;
}
