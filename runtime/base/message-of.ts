/** Returns the message of anything that was thrown, because JavaScript can throw any value. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
