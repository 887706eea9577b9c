/** Finds the calls of `trivet` in shell text. It knows only as much of the shell as a manual needs. Pure. */

const token = /#.*|[<>]+ *[^\s;|]+|[|&;()\n]|(?:'[^'\n]*'|"[^"\n]*"|[^\s|&;()<>])+/g;
const separator = /^[|&;()\n]$/;
const program = /^(\.\/)?trivet$/;
/** A prompt, a variable, or a word after which the shell still expects the program. */
const prefix = /^([$!]|\w+=.*|sudo|env|npx|time|if|then|do|until|while)$/;

/** Returns the words after `trivet` for each call, without quotes, comments and redirections. */
export function findCalls(text: string): string[][] {
  const commands: string[][] = [[]];
  for (const word of text.replaceAll('\\\n', ' ').match(token) ?? []) {
    if (separator.test(word)) commands.push([]);
    else if (!/^[#<>]/.test(word)) commands.at(-1)!.push(word.replaceAll(/'([^']*)'|"([^"]*)"/g, '$1$2'));
  }
  return commands.flatMap((words) => {
    const isContainer = words[0] === 'docker' && words[1] === 'run';
    const start = words.findIndex((word) => (isContainer ? program.test(word) : !prefix.test(word)));
    return program.test(words[start] ?? '') ? [words.slice(start + 1)] : [];
  });
}
