/**
 * Replaces `$(NAME)` by the value of a variable, and `$$` by `$`. `$(NAME)` stays if the variable is unknown.
 * (third_party/forked/golang/expansion) Pure.
 */
import { ConfigError } from './config-error.ts';

type Variables = ReadonlyMap<string, string>;

/** Linux starts no program whose arguments and variables have more bytes. Above it, the container fails. */
const maxCharacters = 6 * 2 ** 20;
/** Linux counts a pointer and a final zero for each text. */
const overheadCharacters = 9;

/** Variables that repeat each other grow exponentially, so all texts of one list share a budget. */
export class TextBudget {
  #left = maxCharacters;

  /** @throws ConfigError */
  spend(text: string): string {
    this.#left -= text.length + overheadCharacters;
    if (this.#left >= 0) return text;
    throw new ConfigError(
      'its variables or arguments have more than 6 MiB after $(NAME) is replaced: put large values into a volume',
    );
  }
}

/** @throws ConfigError */
export function expand(text: string, variables: Variables, budget = new TextBudget()): string {
  return replaceReferences(text, (name) => budget.spend(variables.get(name) ?? `$(${name})`));
}

/** @throws ConfigError */
export function expandAll(texts: readonly string[], variables: Variables): string[] {
  const budget = new TextBudget();
  return texts.map((text) => expand(text, variables, budget));
}

/** Returns the names of the variables to which a text refers. */
export function namesIn(text: string): readonly string[] {
  const names: string[] = [];
  replaceReferences(text, (name) => {
    names.push(name);
    return '';
  });
  return names;
}

function replaceReferences(text: string, replace: (name: string) => string): string {
  // After the last parenthesis, each `$(` would search the whole rest in vain.
  const end = text.lastIndexOf(')') + 1;
  const start = text
    .slice(0, end)
    .replace(/\$(?:\$|\(([^)]*)\))/g, (_, name?: string) => (name === undefined ? '$' : replace(name)));
  return start + text.slice(end).replaceAll('$$', () => '$');
}
