/** Guesses paths that a regular expression matches. The caller must check the guesses. Pure. */

/** Stands for any text that no pattern names. */
export const anyText = '~';

const tokens = /\(\?i\)|\((?:\?:|\?P?<\w+>)?|\\.|\[(?:\\.|[^\]\\]){0,200}\]|(?:[*+?]|\{\d+,?\d*\})\??|./g;
const maxCharacters = 1_000;

/** The first guess takes the first alternatives. The second takes the last ones, and nothing optional. */
export function guessPaths(pattern: string): readonly string[] {
  return [guess(pattern, true), guess(pattern, false)];
}

function guess(pattern: string, isFirst: boolean): string {
  /** For each open group its alternatives, and for each of those its parts. */
  const groups: string[][][] = [[[]]];
  const close = () =>
    groups
      .pop()!
      .at(isFirst ? 0 : -1)!
      .join('');
  const parts = () => groups.at(-1)!.at(-1)!;
  for (const [token] of pattern.matchAll(tokens)) {
    if (['(?i)', '^', '$'].includes(token)) continue;
    if (token.startsWith('(')) groups.push([[]]);
    else if (token === '|') groups.at(-1)!.push([]);
    else if (/^([*+?]|\{.)/.test(token)) {
      const times = token.startsWith('?') ? Number(isFirst) : Number(/\d{1,3}/.exec(token) ?? 1);
      parts().push((parts().pop() ?? '').slice(0, maxCharacters).repeat(times));
    } else {
      const text = token === ')' && groups.length > 1 ? close() : characterOf(token);
      parts().push(text);
    }
  }
  return close().slice(0, maxCharacters);
}

function characterOf(token: string): string {
  if (/^(\.|\[\^|\\[DSW])/.test(token)) return anyText;
  if (/^\[?\\[dw]/.test(token)) return '0';
  return token.replace(/^\[?\\?/, '').charAt(0);
}
