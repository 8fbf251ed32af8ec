/** The ways in which Flux and Argo CD apply a cluster's folder. Each `reconcile` resolves to the objects of the files. */
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { listOf } from '../harness/project.ts';
import { kustomization } from '../production/flux.ts';

export const keyOf = ({ kind, metadata }) => `${kind} ${metadata.namespace ?? ''}/${metadata.name}`;

/** The libraries of kustomize-controller, with its options. `programs` is the folder with the program `flux`. */
export function flux(project, programs) {
  const postBuild = { substituteFrom: [{ kind: 'Secret', name: 'postern-token' }] };
  const object = kustomization('postern', './clusters/prod', { postBuild });
  object.metadata.namespace = 'postern';
  let inventory = [];

  return {
    removesAdditions: true,
    async reconcile() {
      await project.write('.postern/flux.json', JSON.stringify({ ...object, status: { inventory } }));
      // Flux rewrites kustomization.yaml, so it gets a checkout of its own.
      await project.run('rm -rf .postern/checkout && mkdir .postern/checkout && cp -r clusters .postern/checkout');

      // Warnings of the API server go to standard error, and must not be read as a part of the inventory.
      const command = `${join(programs, 'flux')} "$PWD/.postern/checkout" < .postern/flux.json 2> .postern/flux.log`;
      inventory = JSON.parse(await project.run(`${command} || { cat .postern/flux.log; exit 1; }`));
      return inventory;
    },
  };
}

/** What Argo CD does for deploy/argo-cd.yaml: it renders the chart, prunes, and runs kubectl's client-side apply. */
export function argoCd(project) {
  let tracked = [];

  return {
    removesAdditions: false,
    async reconcile() {
      const token = "$(kubectl -n postern get secret postern-token -o 'jsonpath={.data.POSTERN_TOKEN}' | base64 -d)";
      const text = await project.run(`helm template clusters/prod --set-string token="${token}"`);
      const wanted = parseAllDocuments(text).flatMap((document) => document.toJS() ?? []);

      const gone = tracked.filter((object) => !wanted.map(keyOf).includes(keyOf(object)));
      await project.write('.postern/gone.json', listOf(gone));
      if (gone.length > 0) await project.run('kubectl delete --ignore-not-found -f .postern/gone.json');

      await project.write('.postern/wanted.json', listOf(wanted));
      await project.run(
        'kubectl apply --openapi-patch=false --validate=false --field-manager=argocd-controller -f .postern/wanted.json',
      );
      tracked = wanted;
      return wanted;
    },
  };
}
