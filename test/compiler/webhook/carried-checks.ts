/** One access check of each form that webhooks carry, for a ConfigMap that has `data.class`. */
export const CARRIED_CHECKS = [
  "authorizer.requestResource.check('override')",
  'authorizer.requestResource.subresource("a\'b").labelSelector("a=b").check("override")',
  "authorizer.group('apps').resource('deployments').namespace(object.metadata.namespace).check('override')",
  "authorizer\n  .group('')\n  .resource('secrets').namespace(request.namespace).name( request.name )\n  .check('override')",
  "authorizer.group('storage.k8s.io').resource('storageclasses').name(object.data.class).check('override')",
  "authorizer.serviceAccount('shop', 'web').group('').resource('pods').check('override')",
  "authorizer.path('/metrics').check('override')",
];
