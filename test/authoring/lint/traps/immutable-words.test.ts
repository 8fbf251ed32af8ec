/** Messages that Flux takes for the error of an immutable field. */
import { expect, it } from 'vitest';
import { findTraps } from '#authoring/lint';
import { manifestOf } from '#compiler/manifest';
import { policy } from '../../../support/fixtures/manifests.ts';

const IMMUTABLE = { message: 'the label team is immutable' };

it.each([
  [IMMUTABLE, {}, 'message'],
  [{ message: 'you changed an immutable field' }, { operations: ['*'] }, 'message'],
  [{ messageExpression: "object.metadata.name + ' is ' + 'immutable'" }, {}, 'messageExpression'],
  [{ messageExpression: "'%s is immutable'.format([request.name])" }, {}, 'messageExpression'],
  [{ messageExpression: 'variables.text' }, {}, 'messageExpression'],
  // Without a message, the denial quotes the expression.
  [{ expression: "request.name != 'is immutable'" }, {}, 'expression'],
  [{ expression: "request.name != 'is immutable'", message: 'no' }, {}],
  [{ message: 'the label team cannot be changed' }, {}],
  [{ message: 'immutable ConfigMaps are required' }, {}],
  // Flux minds the case.
  [{ message: 'Immutable field: team' }, {}],
  [IMMUTABLE, { operations: ['CREATE'] }],
  [IMMUTABLE, { resources: ['configmaps/status'] }],
  [IMMUTABLE, { action: 'Warn' }],
])('%j, with %j', (validation, { action = 'Deny', ...rule }, field = undefined) => {
  const resourceRules = [
    { apiGroups: [''], apiVersions: ['v1'], operations: ['UPDATE'], resources: ['configmaps'], ...rule },
  ];
  const spec = {
    matchConstraints: { resourceRules },
    variables: [{ name: 'text', expression: "'team is immutable'" }],
    validations: [{ expression: 'false', reason: 'Forbidden', ...validation }],
  };
  const manifests = JSON.parse(JSON.stringify(policy('p', '', { spec, binding: { validationActions: [action] } })));

  const found = findTraps(manifests.flatMap((manifest) => manifestOf(manifest).documents));

  const fields = found.filter(({ code }) => code === 'immutable-in-message').map((finding) => finding.field);
  expect(fields).toEqual(field ? [`spec.validations[0].${field}`] : []);
});
