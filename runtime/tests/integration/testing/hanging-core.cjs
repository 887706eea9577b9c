/** Preloaded into an agent. The agent's core thread hangs as soon as the file $TRIVET_TEST_HANG exists. */
const { existsSync } = require('node:fs');
const { workerData } = require('node:worker_threads');

if (workerData?.role === 'core') {
  const hang = () => {
    if (existsSync(process.env.TRIVET_TEST_HANG))
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  };
  setInterval(hang, 50);
}
