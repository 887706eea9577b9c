/** The words that cannot be identifiers in CEL. Pure. */

export const reserved: ReadonlySet<string> = new Set([
  'as',
  'break',
  'const',
  'continue',
  'else',
  'for',
  'function',
  'if',
  'import',
  'let',
  'loop',
  'package',
  'namespace',
  'return',
  'var',
  'void',
  'while',
  'in',
]);

export const keywords: ReadonlySet<string> = new Set(['true', 'false', 'null', ...reserved]);
