/** What the platforms' entry points and the commands use of the HTTP application. Start reading at `app.ts`. */

export { type App, createApp } from './app.ts';
export { readRetired } from './clusters/read-retired.ts';
export { createDecider } from './decider/decider.ts';
export { decodeSnapshot, liveSources } from './decider/fact-sources.ts';
export type { AppOptions } from './options.ts';
export { CLOUD_RUN, NODE_SERVER, type Platform } from './platform.ts';
export { MAX_SKEW_MS } from './store-routes/check-document.ts';
export { type LogRecord, logLine } from './telemetry/log.ts';
export { filterLog, LOG_LEVELS, type Log } from './telemetry/log-level.ts';
export { type AnalyticsDataset, analyticsSink, cloudWatchSink, withMetrics } from './telemetry/platform-metrics.ts';
