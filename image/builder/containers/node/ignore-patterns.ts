/** Matches paths against patterns in the format of `.dockerignore`. Pure. */
import path from 'node:path';

/** Decides about the entries of a folder, by their paths relative to it. */
export interface FolderFilter {
  /** Whether the entry is read at all. */
  readonly visits: (name: string) => boolean;
  /** Whether a visited entry is kept. A directory with kept entries always stays. */
  readonly keeps: (name: string) => boolean;
}

interface Rule {
  readonly isException: boolean;
  /** Matches a path, and everything below it. */
  readonly expression: RegExp;
  /** The pattern up to its first wildcard. */
  readonly start: string;
}

/** The last pattern that matches a path, or a directory above it, decides. */
export function filterOf(lines: readonly string[]): FolderFilter {
  const rules = lines.filter((line) => !line.startsWith('#') && line.trim() !== '').map(ruleOf);
  const keeps = (name: string): boolean =>
    rules.findLast(({ expression }) => expression.test(name))?.isException ?? true;
  const mayKeepBelow = (name: string): boolean =>
    rules.some(
      ({ isException, start }) => isException && (start.startsWith(`${name}/`) || name.startsWith(start)),
    );
  return { keeps, visits: (name) => keeps(name) || mayKeepBelow(name) };
}

/** Returns the pattern that matches exactly this path. */
export function patternFor(name: string): string {
  return name.replace(/[\\*?[]|^[!#]/g, '\\$&');
}

function ruleOf(line: string): Rule {
  const isException = line.trim().startsWith('!');
  const written = line.trim().replace(/^!\s*/, '');
  const pattern = path.posix.normalize(written).replace(/^\/|\/$/g, '');
  const source = pattern.replace(/\*\*\/?|\\.|\[\^?[^\]]+\]|./gs, translate);
  return { isException, expression: new RegExp(`^${source}(/|$)`, 's'), start: pattern.split(/[\\*?[]/)[0]! };
}

function translate(token: string): string {
  if (token === '**/') return '(.*/)?';
  if (token === '**') return '.*';
  if (token === '*') return '[^/]*';
  if (token === '?') return '[^/]';
  if (token.length > 2) return token;
  return token.at(-1)!.replace(/[^\w/]/, '\\$&');
}
