/** The state that the steps of the loader share. */
import type { Count } from './limits.ts';
import type { EnvFile } from './model.ts';
import type { Origin } from './tree.ts';

/** Returns a variable's value; undefined if the variable is not set. */
export type LookUp = (name: string) => string | undefined;

export interface Context {
  /** The absolute path against which relative paths are resolved. `include` and `extends` change it. */
  readonly directory: string;
  /** The main project's directory. Messages name files relative to it. */
  readonly root: string;
  readonly lookUp: LookUp;
  readonly count: Count;
  /** Reports each problem once, at the first origin. */
  readonly warn: (origin: Origin, problem: string) => void;
  /** The texts of the files that have been read, by absolute path. */
  readonly texts: Map<string, string>;
  readonly envFiles: EnvFile[];
}
