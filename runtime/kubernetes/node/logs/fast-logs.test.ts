import { existsSync, readdirSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import { fakeClock } from '../../../testing/fake-clock.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { limitsFor } from './plan-rotation.ts';
import { rotateLogs } from './rotate-logs.ts';

t.test('rotateLogs keeps up with 50 MB/s on a small disk, and spares the logs of other pods', async (t) => {
  const pods = { loud: { main: {} }, quiet: { main: { '0.log.1': 'old', '0.log': 'new' } } };
  const directory = path.join(t.testdir({ pods }), 'pods');
  const loud = path.join(directory, 'loud/main');
  const usedBytes = () =>
    readdirSync(loud).reduce((sum, name) => sum + statSync(path.join(loud, name)).size, 0);
  const clock = fakeClock();
  void rotateLogs({
    engine: { listContainers: async () => ({ containers: [] }) } as unknown as CriClient,
    directory,
    limits: limitsFor(1.2e9),
    readSpace: () => ({ sizeBytes: 1.2e9, freeBytes: 1e9 - usedBytes(), reservedBytes: 0, freeInodes: 1 }),
    clock,
    log: createLog(() => {}, 'info'),
    signal: new AbortController().signal,
  });
  const file = path.join(loud, '0.log');
  let peakBytes = 0;
  for (let step = 0; step < 120; step += 1) {
    await clock.advance(100);
    writeFileSync(file, '', { flag: 'a' });
    truncateSync(file, statSync(file).size + 5e6);
    peakBytes = Math.max(peakBytes, usedBytes());
  }
  t.ok(peakBytes < 100e6, `the log took at most ${peakBytes} bytes`);
  t.ok(existsSync(path.join(directory, 'quiet/main/0.log.1')));
});
