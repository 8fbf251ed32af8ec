/** The shipped policy `image-mirror` renames images before they are verified. It must not take them out of an attestor's scope. */
import type { Diagnostic } from '#engine/diagnostics';
import { type CompiledAttestor, coversImage, splitHost } from '#engine/policy';
import { stringAt, unbounded } from '#engine/values';
import type { PolicyDocument } from '../policy-document.ts';

export function mirrorErrors(
  document: PolicyDocument,
  attestor: CompiledAttestor,
  documents: readonly PolicyDocument[],
): readonly Diagnostic[] {
  const params = documents.filter(({ kind, name }) => kind === 'ConfigMap' && name === 'image-mirror');
  return params.flatMap(({ object }) =>
    attestor.images.flatMap((glob, index): readonly Diagnostic[] => {
      const { host, path } = splitHost(glob);
      const mirror = stringAt(object, 'data', host);
      const mirrored = `${mirror}/${host === 'docker.io' && !/[/*]/.test(path) ? 'library/' : ''}${path}`;
      // Only a wildcard matches the character `*`, so a glob in scope has all its images in scope.
      if (mirror === '' || glob.startsWith(`${mirror}/`) || coversImage(attestor, mirrored, unbounded())) return [];
      return [
        {
          severity: 'error',
          code: 'invalid-attestor',
          message: `image-mirror takes \`${glob}\` from \`${mirror}\`, where attestor \`${attestor.name}\` would not verify it`,
          span: document.span(['spec', 'images', index]),
          help: `add \`${mirrored}\` to \`images\``,
        },
      ];
    }),
  );
}
