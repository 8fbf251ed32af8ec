/** The merge schemas of the built-in kinds. Only the compiler loads them; a bundle has the part that its policies need. */
import { DEFAULT_VERSION, type ExactVersion } from '#engine/kubernetes';
import schema36 from './builtin-1.36.json' with { type: 'json' };
import schema37 from './builtin-1.37.json' with { type: 'json' };
import schema38 from './builtin-1.38.json' with { type: 'json' };
import type { StoredSchema } from './schema.ts';

/** Made by `npm run data`. */
const SCHEMAS: Readonly<Record<ExactVersion, StoredSchema>> = {
  '1.36': schema36 as unknown as StoredSchema,
  '1.37': schema37 as unknown as StoredSchema,
  '1.38': schema38 as unknown as StoredSchema,
};

/** All built-in kinds that an ApplyConfiguration can change. */
export function builtinSchema(version: ExactVersion = DEFAULT_VERSION): StoredSchema {
  return SCHEMAS[version];
}
