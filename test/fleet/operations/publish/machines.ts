/** What the tests of the guards share. Most of it are unusual machines and functions, as changes to a world's `Fleet`. */
import { createSigningKey, readSigningKey, signedStore, withHead } from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';

/** A machine with a new signing key. Its postern.yaml has both keys, and the function only the old one. */
export async function withNewKey(world) {
  const signer = await readSigningKey(await createSigningKey());
  const publicKeys = [...world.project.publicKeys, signer.publicKey];
  const signedByIt = signedStore(world.bucket, { trusted: [signer.publicKey] });

  return {
    signer,
    project: { ...world.project, publicKeys },
    store: signedStore(withHead(world.bucket, world.now), { trusted: publicKeys, signer }),
    hasPresentSignature: (key) =>
      signedByIt.get(key).then(
        () => true,
        () => false,
      ),
  };
}

/** A function that gives this answer at `/formats`. An `Error` means that it does not answer there. */
export function answeringFormats(world, answer) {
  const { call } = world.fleet();
  const formats = async () =>
    answer instanceof Error ? Promise.reject(answer) : { status: 200, text: JSON.stringify(answer) };
  return { call: (path, options) => (path.startsWith('/formats') ? formats() : call(path, options)) };
}

/** A function whose `/formats` describes another store, which is empty. */
export function readingOtherStore(world) {
  const other = world.startFunction({ store: memoryStore() });
  const { call } = world.fleet();
  const formats = async (path) => ({
    status: 200,
    text: await (await other.fetch(new Request(`https://other.test${path}`))).text(),
  });
  return { call: (path, options) => (path.startsWith('/formats') ? formats(path) : call(path, options)) };
}

/** A Git checkout with these commits, the oldest first. Each is one hexadecimal digit. */
export function atCommit(...commits) {
  const [id, ...ancestors] = commits.map((digit) => digit.repeat(40)).reverse();
  const has = async (commit) => [id, ...ancestors].includes(commit.id);
  return {
    origin: async () => ({ author: 'ci', commit: id }),
    checkout: async () => ({ head: { id, time: 0, ancestors, changes: [] }, branch: 'main', has }),
  };
}

/** Returns the etags of the documents in these folders of the store, which show whether one was written. */
export async function documentsIn({ bucket }, folders = ['channels/', 'clusters/', 'facts/']) {
  const keys = (await Promise.all(folders.map((folder) => bucket.list(folder)))).flat();
  return Promise.all(keys.map(async (key) => `${key} ${(await bucket.get(key)).etag}`));
}
