/** From Kubernetes 1.38 on, the items of a `slice` or `reverse` of a built-in list of objects cannot be read. */
import { describe, expect, it } from 'vitest';
import { clusterPolicy, pod } from './documents.ts';
import { engineFor } from './imported-engine.ts';
import { messagesOf, regoDocuments } from './rego-documents.ts';

const CONTAINERS = 'input.review.object.spec.containers';
const regoDenying = (last) => regoDocuments(`violation[{"msg": "the proxy is last"}] { ${last}.name == "proxy" }`);
const kyvernoDenying = (key) => [
  clusterPolicy(
    `validate: {message: the proxy is last, deny: {conditions: [{key: "{{${key}}}", operator: Equals, value: proxy}]}}`,
  ),
];

describe.each(['1.37', '1.38'])('on Kubernetes %s', (kubernetes) => {
  it.each([
    ['`array.reverse`', regoDenying(`array.reverse(${CONTAINERS})[0]`)],
    ['`array.slice`', regoDenying(`array.slice(${CONTAINERS}, 1, 2)[_]`)],
    ['`[::-1]`', kyvernoDenying('request.object.spec.containers[::-1].name | [0]')],
  ])('an imported %s reads the containers', (_, documents) => {
    const engine = engineFor(documents, { kubernetes });
    const messagesFor = (first, last) => {
      const object = pod('', `containers: [{name: ${first}, image: a}, {name: ${last}, image: a}]`);
      return messagesOf(engine('validate', { object }));
    };

    expect(messagesFor('app', 'proxy')).toEqual(['the proxy is last']);
    expect(messagesFor('proxy', 'app')).toEqual([]);
  });
});
