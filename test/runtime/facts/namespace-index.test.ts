import { expect, it } from 'vitest';
import { indexNamespaces } from '#runtime/facts/namespace-index.ts';
import { objectsWhere } from '#runtime/facts/value-index.ts';

const HOSTS = ['com', '*.com', 'example.com', '*.example.com', 'a.example.com', '*.a.example.com', 'b.a.example.com'];
const NAMESPACES = HOSTS.map((host, at) => [`team-${at}`, [{ host }]]);

it.each(['equal', 'host'])('the index names each namespace in which a look-up by %s finds an object', (match) => {
  for (const host of HOSTS) {
    const filter = { path: ['host'], values: [host], match };
    const found = NAMESPACES.filter(([, objects]) => objectsWhere(objects, filter).length > 0).map(([name]) => name);

    expect([...indexNamespaces(NAMESPACES, filter).namespacesWith([host])], host).toEqual(
      expect.arrayContaining(found),
    );
  }
});
