/**
 * Splits a command into words, as Compose does. Quotes and backslashes work roughly as in a shell, but
 * nothing is expanded, and the command ends at the first operator, such as `&&`. Pure.
 */

export type SplitWords =
  | { readonly kind: 'words'; readonly words: readonly string[]; readonly endsAtOperator: boolean }
  | { readonly kind: 'malformed' };

export function splitWords(command: string): SplitWords {
  const words: string[] = [];
  let word: string | undefined;
  /** The character that ends the current quotation or substitution. */
  let closer = '';
  let endsAtOperator = false;
  for (let index = 0; index < command.length && !endsAtOperator; index += 1) {
    let character = command[index]!;
    if (character === '\\' && closer !== "'") {
      index += 1;
      if (index === command.length) return { kind: 'malformed' };
      character = { n: '\n', t: '\t' }[command[index]!] ?? command[index]!;
    } else if (closer !== '') {
      if (character === closer) closer = '';
      if (closer === '' && `"'`.includes(character)) character = '';
    } else if (' \t\r\n'.includes(character)) {
      if (word !== undefined) words.push(word);
      word = undefined;
      continue;
    } else if (';&|<>'.includes(character)) {
      // The number in `2>file` belongs to the operator.
      if (character === '>' && /^\d/.test(word ?? '')) word = undefined;
      endsAtOperator = true;
      continue;
    } else if ('"\'`'.includes(character)) {
      closer = character;
      if (character !== '`') character = '';
    } else if (character === '(' && command[index - 1] === '$') closer = ')';
    else if ('()'.includes(character)) return { kind: 'malformed' };
    word = (word ?? '') + character;
  }
  if (closer !== '') return { kind: 'malformed' };
  return { kind: 'words', words: word === undefined ? words : [...words, word], endsAtOperator };
}
