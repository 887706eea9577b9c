/** Returns the names in a path. `./a//b/` has the same names as `a/b`. */
export function stepsOf(path: string): readonly string[] {
  return path.split('/').filter((step) => step !== '' && step !== '.');
}
