/** Who publishes, and from which commit. */

import { resolve } from 'node:path';
import type { Io } from '#authoring/output';
import { gitIn } from './git.ts';
import type { Project } from './project.ts';

export interface CheckoutOrigin {
  readonly author?: string;
  /** Ends in `-dirty` when the policies have changes that are not committed. */
  readonly commit?: string;
}

/** What cannot be found out is absent: a project needs no Git. */
export async function readCheckoutOrigin({ folder, policies }: Project, io: Io): Promise<CheckoutOrigin> {
  const [git, { env }] = [gitIn(folder, io), io];
  const [email, head, changes] = await Promise.all([
    git('config', 'user.email'),
    git('rev-parse', 'HEAD'),
    git('status', '--porcelain', '--', ...policies.map((path) => resolve(path))),
  ]);
  const author = env['GITHUB_ACTOR'] || env['GITLAB_USER_LOGIN'] || email || env['USER'];
  return { ...(author ? { author } : {}), ...(head ? { commit: changes ? `${head}-dirty` : head } : {}) };
}
