/** The text of a variable without blanks around it; `''` when it is absent. Workers also keep bindings among the variables. */
export function readVariableText(variables: object, name: string): string {
  const value: unknown = Object.hasOwn(variables, name) ? Reflect.get(variables, name) : undefined;
  return typeof value === 'string' ? value.trim() : '';
}

/** A setting is missing or wrong. The message names it, but never has its value: anybody who calls can read it. */
export class SettingError extends Error {}
