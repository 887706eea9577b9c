/**
 * Replaces `$(NAME)` by the value of a variable, and `$$` by `$`. `$(NAME)` stays if the variable is unknown.
 * (third_party/forked/golang/expansion) Pure.
 */
export function expand(text: string, variables: ReadonlyMap<string, string>): string {
  return text.replace(reference, (found, name: string | undefined) =>
    name === undefined ? '$' : (variables.get(name) ?? found),
  );
}

/** Returns the names of the variables to which a text refers. */
export function namesIn(text: string): readonly string[] {
  return [...text.matchAll(reference)].flatMap(([, name]) => name ?? []);
}

const reference = /\$(?:\$|\(([^)]*)\))/g;
