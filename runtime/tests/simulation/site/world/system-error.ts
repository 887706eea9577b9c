/** An error as from a system call. It has no stack, because agents cause thousands of them. */
export function systemError(code: string, subject: string): NodeJS.ErrnoException {
  return Object.assign(Object.create(Error.prototype), { code, message: `${code}: ${subject}` });
}

/** Stands for a function that no simulated agent has needed so far. Its use fails the history. */
export function notSimulated(name: string): () => never {
  return () => {
    const error = new Error(
      `The simulated host lacks ${name}: add it to runtime/tests/simulation/site/host/.`,
    );
    // The agent may catch the thrown error, but nothing catches this rejection.
    void Promise.reject(error);
    throw error;
  };
}
