/** The fixed parts of the errors of JSON patches and apply configurations. A path is left out, because an expression can compute it. */
export const PATCH_CAUSE: RegExp = new RegExp(
  [
    '(?:add|remove|replace|move|copy|test) operation does not apply: (?:doc )?is missing (?:from |destination )?(?:path|key)',
    '(?:add|remove|replace|move|copy|test) operation failed to decode (?:path|from)',
    'error in (?:add|remove|replace|move|copy|test) for (?:path|from)',
    'failed to convert (?:patch|original) object to typed object',
    'invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs',
  ].join('|'),
);
