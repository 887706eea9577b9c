/** The error that ends a command: a message for the user and an exit code. */

export class CommandError extends Error {
  override readonly name = 'CommandError';
  /** 1: the command failed. 2: it was called wrongly, and nothing was done. */
  readonly exitCode: 1 | 2;

  constructor(message: string, exitCode: 1 | 2 = 1) {
    super(message);
    this.exitCode = exitCode;
  }
}

/** The error for a wrong call, with exit code 2. */
export function usageError(message: string): CommandError {
  return new CommandError(message, 2);
}

/**
 * Returns the exit code for the error that ended a command. Compares the error's name instead of its class,
 * because in the executable a command may come from a separate bundle with its own copy of the class.
 */
export function exitCodeOf(error: unknown): 1 | 2 {
  if (!(error instanceof Error)) return 1;
  if (error.name === 'CommandError') return (error as CommandError).exitCode;
  return error.name === 'CACError' ? 2 : 1;
}
