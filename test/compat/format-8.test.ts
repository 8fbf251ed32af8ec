
it('a function of format 7 gets no webhooks for mutations of Events in two groups, because it would run each twice', async () => {
  const world = await createWorld({ prod: {} });
  const forEvents = (name, group) => {
    const resourceRules = [{ apiGroups: [group], apiVersions: ['v1'], operations: ['CREATE'], resources: ['events'] }];
    return mutation(name, "'x'", { spec: { matchConstraints: { resourceRules } } });
  };
  const current = world.app;
  const isFormats = (request) => new URL(request.url).pathname === '/formats';
  world.app = { fetch: (request, ...rest) => (isFormats(request) ? Response.json({ documents: 7 }) : current.fetch(request, ...rest)) };
  const failureOf = (...policies) => world.sync(policies).then(({ clusters }) => clusters[0].failure, String);

  expect(await failureOf(forEvents('core', ''))).toBeUndefined();
  expect(await failureOf(forEvents('core', ''), forEvents('new', 'events.k8s.io'))).toContain('deploy first');
});
