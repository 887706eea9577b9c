/**
 * Lets a test file do more in `npm run test:long` than in `npm test`. Both commands run every test file that
 * imports this module.
 */

export const isLongRun = process.env.TRIVET_LONG_TESTS === '1';

/** Options for a slow test that `npm test` skips. */
export const longOnly = { skip: !isLongRun && 'only npm run test:long runs this test' };
