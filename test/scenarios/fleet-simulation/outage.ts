/** The table of docs/guides/fail-modes.md, in both directions: what a cluster with a prefilter refuses while the function is down. */
import { ok } from 'node:assert';
import { REQUESTS } from '../../fleet/operations/model-steps.ts';
import { expected } from './oracle.ts';

/** A policy needs facts if its param is not in the bundle, or if it reads a namespace or looks something up. */
const isFiltered = ({ param, bad }) => (param ? param.name === 'bundled' : bad.startsWith("'"));
const canRefuse = ({ failurePolicy }) => failurePolicy === 'Fail';

/**
 * The same view, in which each unfiltered policy denies all that it matches. A missing param denies before the match conditions run.
 * So can a `paramRef` without a namespace, also with `Allow`: it is an error for an object that has none.
 */
function denyingAll({ commit, labels }) {
  const policies = commit.policies.map((one) => ({
    ...one,
    isBound: one.isBound && !isFiltered(one),
    condition: one.param ? undefined : one.condition,
    param: undefined,
    bad: 'object.metadata.name',
    action: 'Deny',
    exceptedIn: undefined,
  }));
  return { commit: { ...commit, policies }, labels };
}

export async function checkOutage(site, name, view, { excludedNamespaces, failClosed }, count) {
  const violates = await expected(name, view, 'validating', (one) => isFiltered(one) && canRefuse(one));
  const withoutExceptions = await expected('nowhere', view, 'validating', (one) => isFiltered(one) && canRefuse(one));
  const needsFunction = await expected(name, denyingAll(view), 'validating');
  site.isDown = true;
  for (const [at, request] of REQUESTS.entries()) {
    const { allowed, message } = await site.clusters[name].review(request, ['validating']);
    const what = `an outage of ${name}, ${JSON.stringify([view.commit.policies, view.labels, { failClosed }, request])},`;
    if (excludedNamespaces.includes(request.metadata.namespace)) ok(allowed, `${what} is excluded, and refused`);
    else if (violates[at] === 'denied') {
      ok(!allowed, `${what} is a violator, and admitted`);
      count('outage refuses a violator');
    } else if (!failClosed || needsFunction[at] !== 'denied') {
      ok(allowed, `${what} is refused: ${message}`);
      count(withoutExceptions[at] === 'denied' ? 'outage admits an excepted request' : 'outage admits another request');
    }
    if (!failClosed) ok((await site.clusters[name].review(request, ['mutating'])).allowed, `${what} needs a patch`);
  }
  site.isDown = false;
}
