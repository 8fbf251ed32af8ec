/** The settings that all platforms share, from variables of the environment. */
import { isDigest, isName } from '#runtime/bundle';
import { type AppOptions, filterLog, LOG_LEVELS, type Log, logLine } from '#runtime/serve';
import { readVariableText, SettingError } from './variables.ts';

type Settings = Pick<
  AppOptions,
  | 'clusters'
  | 'statusTokens'
  | 'refreshSeconds'
  | 'maxStaleSeconds'
  | 'maxBodyBytes'
  | 'keepsViolations'
  | 'logsUsers'
  | 'log'
>;

/**
 * | variable | |
 * |---|---|
 * | `POSTERN_CLUSTERS` | names, separated by commas, that must have a bundle for `/readyz` |
 * | `POSTERN_STATUS_TOKENS` | `sha256-<hex>` digests, separated by commas, of tokens for `/status` and `/metrics` |
 * | `POSTERN_REFRESH_SECONDS`, `POSTERN_MAX_STALE_SECONDS`, `POSTERN_MAX_BODY_BYTES` | numbers |
 * | `POSTERN_VIOLATIONS` | `true` keeps violations in the store |
 * | `POSTERN_LOG_USERS` | `true` logs the name of each review's requester |
 * | `POSTERN_LOG_LEVEL`, `POSTERN_LOG_SAMPLE` | which reviews `log` passes on to `write` |
 *
 * Throws when one cannot be read: a server must not start with half of its settings.
 */
export function readSettings(variables: object, write: Log = writeToConsole): Settings {
  const text = (name: string): string => readVariableText(variables, name);
  const list = (name: string, accepts: (item: string) => boolean, what: string): readonly string[] => {
    const items = text(name)
      .split(',')
      .map((item) => item.trim())
      .filter((item) => item !== '');
    const wrong = items.find((item) => !accepts(item));
    if (wrong !== undefined) throw new SettingError(`${name} must hold ${what}`);
    return items;
  };
  const number = <K extends string>(name: string, key: K): { readonly [key in K]?: number } => {
    if (text(name) === '') return {};
    const value = Number(text(name));
    if (!(value > 0 && value < Number.POSITIVE_INFINITY)) throw new SettingError(`${name} must be a number above 0`);
    return { [key]: value } as { readonly [key in K]?: number };
  };
  const isOn = (name: string): boolean => {
    if (!['', 'true', 'false'].includes(text(name))) throw new SettingError(`${name} must be true or false`);
    return text(name) === 'true';
  };
  return {
    clusters: list('POSTERN_CLUSTERS', isName, 'names of clusters'),
    statusTokens: list('POSTERN_STATUS_TOKENS', isDigest, '`sha256-<hex>` digests of tokens'),
    ...number('POSTERN_REFRESH_SECONDS', 'refreshSeconds'),
    ...number('POSTERN_MAX_STALE_SECONDS', 'maxStaleSeconds'),
    ...number('POSTERN_MAX_BODY_BYTES', 'maxBodyBytes'),
    ...(isOn('POSTERN_VIOLATIONS') && { keepsViolations: true }),
    ...(isOn('POSTERN_LOG_USERS') && { logsUsers: true }),
    log: readLog(variables, write),
  };
}

export const writeToConsole: Log = (record) => console.log(logLine(record, Date.now()));

function readLog(variables: object, write: Log): Log {
  const name = readVariableText(variables, 'POSTERN_LOG_LEVEL').toLowerCase() || 'info';
  const level = LOG_LEVELS.find((known) => known === name);
  if (!level) throw new SettingError(`POSTERN_LOG_LEVEL must be one of ${LOG_LEVELS.join(', ')}`);
  const sample = Number(readVariableText(variables, 'POSTERN_LOG_SAMPLE'));
  if (!(sample >= 0 && sample <= 1)) throw new SettingError('POSTERN_LOG_SAMPLE must be a number from 0 to 1');
  return filterLog(write, level, sample);
}
