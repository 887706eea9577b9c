/** The limits of a Compose project. A project that exceeds one of them is refused. */
import { type Origin, refuse } from './tree.ts';

/** Characters in one Compose file or env file. */
export const maxFileCharacters = 2 ** 20;
/** YAML documents in one file. */
export const maxDocuments = 256;
/** Levels of maps and lists, after aliases are expanded. */
export const maxNesting = 64;
/** Levels of `${A:-${B:-…}}`. */
export const maxVariableNesting = 16;
/** Characters in one value after interpolation. */
export const maxValueCharacters = 2 ** 20;
/** Services in one chain of `extends`, and files in one chain of `include`. */
export const maxChainLength = 32;
/** Ports in one range. */
export const maxRangePorts = 16_384;

/** The limits for the whole project. They bound time and memory, however often a part is repeated. */
const totals = {
  files: { max: 256, unit: 'files', advice: 'use fewer includes and env files' },
  input: { max: 4 * 2 ** 20, unit: 'characters in its files', advice: 'move long texts to mounted files' },
  values: { max: 500_000, unit: 'values', advice: 'repeat less through aliases, extends and port ranges' },
  characters: {
    max: 64 * 2 ** 20,
    unit: 'characters after expansion',
    advice: 'repeat less through aliases, extends and variables',
  },
};

/** Adds `amount` to one of the project's totals. @throws BuildError if the total exceeds its limit. */
export type Count = (total: keyof typeof totals, amount: number, origin: Origin) => void;

export function startCounting(): Count {
  const counted = { files: 0, input: 0, values: 0, characters: 0 };
  return (total, amount, origin) => {
    const { max, unit, advice } = totals[total];
    counted[total] += amount;
    if (counted[total] > max) throw refuse(origin, `the project has more than ${max} ${unit}: ${advice}`);
  };
}
