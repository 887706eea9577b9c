/**
 * Returns a function that gives this thread's own value. Use it for a module's variables that change what an
 * agent does, because the agents of a simulation share their modules.
 */
export function threadState<State>(create: () => State): () => State {
  const state = create();
  return () => state;
}
