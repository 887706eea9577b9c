/**
 * fast-check with the seed of all property tests. The seed is fixed, so a test fails only after a change of
 * the code. `npm run test:long` chooses a new one in `TRIVET_SEED`.
 */
import * as fc from 'fast-check';

const seed = Number(process.env.TRIVET_SEED ?? 1);
if (!Number.isSafeInteger(seed)) throw new Error('TRIVET_SEED must be a whole number, such as 42');
fc.configureGlobal({ seed });

export { fc };
