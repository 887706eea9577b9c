/**
 * Escapes the names of properties, so that they are valid identifiers in CEL.
 * (k8s.io/apiserver/pkg/cel/escaping.go) Pure.
 */
import { keywords } from './keywords.ts';

const signs: Readonly<Record<string, string>> = {
  __: '__underscores__',
  '.': '__dot__',
  '-': '__dash__',
  '/': '__slash__',
};

/** Returns null if the name cannot be escaped. Expressions cannot read such a property. */
export function escapeProperty(name: string): string | null {
  if (keywords.has(name)) return `__${name}__`;
  if (!/^[A-Za-z_./-][\w./-]*$/.test(name)) return null;
  return name.replace(/__|[./-]/g, (sign) => signs[sign] as string);
}

export function unescapeProperty(name: string): string {
  const word = /^__(.+)__$/.exec(name)?.[1] ?? '';
  if (keywords.has(word)) return word;
  return name.replace(
    /__[a-z]+__/g,
    (text) => Object.keys(signs).find((sign) => signs[sign] === text) ?? text,
  );
}
