/** Rotates the log of a real container while it writes. */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { type Clock, realClock } from '../../../base/clock.ts';
import { until } from '../../../testing/until.ts';
import { resources } from '../../client/object-ref.ts';
import { whyNoContainers } from '../engine/testing/engine.ts';
import { openNode } from '../testing/open-node.ts';
import { streamLog } from './stream-log.ts';

t.setTimeout(180_000);

t.test('rotateLogs loses no line, and removes old files', { skip: whyNoContainers() }, async (t) => {
  const limits = { fileBytes: 20_000, files: 4, totalBytes: 1e9 };
  // Check the files more often than usual.
  const clock: Clock = { ...realClock, after: (ms, run) => realClock.after(Math.min(ms, 300), run) };
  const node = await openNode(t, { logLimits: limits, clock });
  const lines = 3_000;
  await node.create('loud', [
    'sh',
    '-c',
    `i=0; while [ $i -lt ${lines} ]; do i=$((i+1)); echo line $i; [ $((i%5)) = 0 ] && usleep 10000; done; sleep 1000`,
  ]);
  await node.untilPhase('loud', 'Running');
  const { uid } = (await node.api.get({ ...resources.pods, namespace: 'd', name: 'loud' })).metadata;
  const directory = path.join(node.directories.logs, `d_loud_${uid}`, 'main');
  const pieces: string[] = [];
  const ending = new AbortController();
  const following = streamLog(
    path.join(directory, '0.log'),
    { follow: true, timestamps: false, tailLines: null, sinceMilliseconds: null, limitBytes: null },
    async () => false,
    (bytes) => void pieces.push(Buffer.from(bytes).toString()),
    ending.signal,
  );
  await until('all lines are read', () => pieces.join('').includes(`line ${lines}\n`), 60);
  ending.abort();
  await following;
  t.equal(pieces.join(''), Array.from({ length: lines }, (_, index) => `line ${index + 1}\n`).join(''));
  const files = readdirSync(directory);
  t.ok(files.length > 1 && files.length <= limits.files, files.join(' '));
});
