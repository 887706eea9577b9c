/** For steps whose failure needs no explanation, such as parsing a stranger's text. */

/** Returns null if `step` throws. */
export function orNull<Result>(step: () => Result): Result | null {
  try {
    return step();
  } catch {
    return null;
  }
}
