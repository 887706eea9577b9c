import { runningProgram } from '../world/world.ts';

/** Keeps one value for each simulated program, and one for the time in which modules are loaded. */
export function threadState<State>(create: () => State): () => State {
  const outside = create();
  return () => {
    const states = runningProgram()?.states;
    if (states === undefined) return outside;
    if (!states.has(create)) states.set(create, create());
    return states.get(create) as State;
  };
}
