import { expect, it } from 'vitest';
import { documentsFor } from '#authoring/catalog/project-files.ts';
import { manifestOf } from '#compiler/manifest';
import { exception, policy } from '../../support/fixtures/manifests.ts';

it('a policy comes with its exceptions and the policies that those name, and with no others', () => {
  const documents = [
    ...['edited', 'named', 'other'].flatMap((name) => policy(name)),
    exception('shared', { policies: ['edited', 'named'] }),
    exception('unrelated', { policies: ['other'] }),
  ].flatMap((object) => manifestOf(object).documents);

  expect(documentsFor(['edited'], documents).map(({ kind, name }) => `${kind} ${name}`)).toEqual([
    'ValidatingAdmissionPolicy edited',
    'ValidatingAdmissionPolicyBinding edited',
    'ValidatingAdmissionPolicy named',
    'Exception shared',
  ]);
});
