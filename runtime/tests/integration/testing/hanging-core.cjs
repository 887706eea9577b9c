/**
 * Preloaded into an agent. The agent starts as on a slow machine, and its core thread hangs as soon as the
 * file $TRIVET_TEST_HANG exists.
 */
const { existsSync } = require('node:fs');
const { isMainThread, workerData } = require('node:worker_threads');

const block = (milliseconds) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, milliseconds);

// The agent's patience is a multiple of its load time. On a fast host, it would end before a test notices the hang.
if (isMainThread) block(500);

if (workerData?.role === 'core') {
  const hang = () => {
    if (existsSync(process.env.TRIVET_TEST_HANG)) block(Infinity);
  };
  setInterval(hang, 50);
}
