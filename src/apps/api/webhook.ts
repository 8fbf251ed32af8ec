/** The function for somebody else's Node server. */
import { createApp, createDecider, NODE_SERVER } from '#runtime/serve';
import { clusterApi } from '#runtime/serve/node/cluster-api.ts';
import { readRegistryAuth, readSettings } from '#runtime/settings';
import { openTrustedStore } from '#runtime/settings/open-store.ts';
import { readServerSettings } from '#runtime/settings/server.ts';
import type * as Api from './api.d.ts';

export const createWebhook: typeof Api.createWebhook = async (settings) => {
  const { store, unsealingKey } = readServerSettings(settings);
  const app = createApp({
    ...readSettings(settings),
    store: await openTrustedStore(store, settings),
    decider: createDecider({
      ...(unsealingKey === undefined ? {} : { connectApi: clusterApi(unsealingKey), unsealingKey }),
      credentials: readRegistryAuth(settings),
      sharesRequests: true,
    }),
    platform: NODE_SERVER,
  });
  await app.warm();
  return { fetch: async (request, env) => app.fetch(request, env), flush: app.flush };
};
