/**
 * Modules that the page loads when it first needs them, though the engine imports them at its start: regular expressions, the
 * data of other versions of Kubernetes, attestors, look-ups, exceptions, RBAC, custom resources, updates of Services,
 * JSON Patch, URLs, semantic versions, sorting, diffs, some warnings, and the explanations of compile errors. The build puts a
 * stand-in in their place. Reading or calling one that is not there yet throws `NotLoaded`; whoever called the engine loads it and calls again.
 */

export class NotLoaded extends Error {
  readonly load: () => Promise<void>;
  constructor(load: () => Promise<void>) {
    super('a module is not loaded yet');
    this.load = load;
  }
}

/** A script of the page did not arrive. A browser remembers that until the page is loaded again. */
export class LoadFailure extends Error {
  constructor() {
    super('A part of this page could not be loaded. Check your network, and reload the page.');
  }
}

type Members = Readonly<Record<PropertyKey, unknown>>;

/**
 * A stand-in for a value of a module.
 * @public only `scripts/build/console.mjs` uses it
 */
export function late(load: () => Promise<unknown>): unknown {
  let loaded: Members | undefined;
  const notLoaded = new NotLoaded(async () => {
    loaded = (await load()) as Members;
  });
  // A function, since it can stand for a class.
  return new Proxy(function standIn() {}, {
    get(_, name) {
      if (!loaded) throw notLoaded;
      return loaded[name];
    },
    apply(_, self, args) {
      if (typeof loaded !== 'function') throw notLoaded;
      return Reflect.apply(loaded, self, args);
    },
  });
}

/** Calls the engine until it has all modules that it needs. */
export async function withModules<T>(call: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof NotLoaded)) throw error;
      await error.load().catch(() => Promise.reject(new LoadFailure()));
    }
  }
}
