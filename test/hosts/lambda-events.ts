/** Requests as AWS hands them to a function: recorded shapes, filled in. */
import type { Sent } from './send.ts';

/** API Gateway, HTTP API, payload version 2.0, stage `$default`. */
export function httpApiEvent(sent: Sent): object {
  return event(sent, 'abc123.execute-api.eu-central-1.amazonaws.com', 'ANY /{proxy+}', false);
}

/** A function URL: the same payload, the body in base64 whenever AWS does not take it for text. */
export function functionUrlEvent(sent: Sent): object {
  return event(sent, 'abc123.lambda-url.eu-central-1.on.aws', '$default', true);
}

/** The same, for tests of source ranges. All callers are on this machine, but only the API server keeps that address. */
export function eventByCaller(sent: Sent): object {
  const made = functionUrlEvent(sent);
  if (sent.headers['user-agent'] !== 'kube-apiserver-admission') made.requestContext.http.sourceIp = '198.51.100.1';
  return made;
}

/** API Gateway, REST API: payload version 1.0. */
export function restApiEvent(sent: Sent): object {
  return firstVersionEvent(sent, {
    stage: 'prod',
    requestTimeEpoch: Date.now(),
    identity: { sourceIp: '203.0.113.7' },
  });
}

/** An Application Load Balancer that passes on the caller's `X-Forwarded-For` as it is. */
export function loadBalancerEvent(sent: Sent): object {
  const targetGroupArn = 'arn:aws:elasticloadbalancing:eu-central-1:123456789012:targetgroup/postern/0123456789abcdef';
  return firstVersionEvent(sent, { elb: { targetGroupArn } });
}

function firstVersionEvent({ method, path, headers, body }: Sent, requestContext: object): object {
  const all = { host: 'postern.example.com', 'content-length': String(Buffer.byteLength(body)), ...headers };
  return { httpMethod: method, path, headers: all, requestContext, body: String(body), isBase64Encoded: false };
}

function event({ method, path, headers, body }: Sent, domainName: string, routeKey: string, base64: boolean): object {
  const [rawPath = '/', rawQueryString = ''] = path.split('?');
  const query = Object.fromEntries(new URLSearchParams(rawQueryString));
  return {
    version: '2.0',
    routeKey,
    rawPath: decodeURI(rawPath),
    rawQueryString,
    headers: {
      'accept-encoding': 'gzip',
      'user-agent': 'kube-apiserver-admission',
      host: domainName,
      'x-amzn-trace-id': 'Root=1-65f2a5c1-0123456789abcdef01234567',
      'x-forwarded-for': '203.0.113.7',
      'x-forwarded-port': '443',
      'x-forwarded-proto': 'https',
      ...(body === '' ? {} : { 'content-length': String(Buffer.byteLength(body)) }),
      ...headers,
    },
    ...(rawQueryString === '' ? {} : { queryStringParameters: query }),
    requestContext: {
      accountId: '123456789012',
      apiId: 'abc123',
      domainName,
      domainPrefix: 'abc123',
      http: {
        method,
        path: rawPath,
        protocol: 'HTTP/1.1',
        sourceIp: '203.0.113.7',
        userAgent: 'kube-apiserver-admission',
      },
      requestId: 'JKJaXmPLvHcESHA=',
      routeKey,
      stage: '$default',
      time: '14/Mar/2026:07:24:17 +0000',
      timeEpoch: Date.now(),
    },
    ...(body === '' ? {} : { body: base64 ? Buffer.from(body).toString('base64') : String(body) }),
    isBase64Encoded: base64 && body !== '',
  };
}
