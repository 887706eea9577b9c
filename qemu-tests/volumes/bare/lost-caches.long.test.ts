/** Cuts the power of both copies at once, and continues with the one that was not the writer. */
import { mkdirSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { until } from '../../../runtime/testing/until.ts';
import { checkHistory, countAcknowledged } from '../history.ts';
import { readWriters } from '../writers.ts';
import { mountPoint, untilComplete, withPair } from './pair.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);
const cuts = 30;

t.test('the other disk has every acknowledged record', { ...withNodes, timeout }, (t) =>
  withPair({ mebibytes: 32, flushMilliseconds: 20 }, async ({ machines, outside, take }) => {
    const reports = `${outside}/writer`;
    mkdirSync(reports);
    writeFileSync(`${reports}/hurry`, '');
    let [writer, copy] = machines;
    for (let cut = 0; ; cut += 1) {
      await writer.run(
        `${untilComplete}; NODE=${writer.name} setsid /usr/lib/lab/writer ${mountPoint}/records /outside/writer </dev/null >/dev/null 2>&1 &`,
      );
      await until('it writes', () => countAcknowledged(readWriters(reports).slice(cut)) > 20);
      if (!t.strictSame(checkHistory(readWriters(reports)), [], `after ${cut} cuts`) || cut === cuts) break;
      await copy.cutPower(writer);
      [writer, copy] = [copy, writer];
      // The old writer returns empty, so nothing can come from its disk.
      await Promise.all([take(writer, 'attach mount connect'), take(copy, 'replace attach connect')]);
    }
    const lost = writer.lostWrites + copy.lostWrites;
    t.ok(
      lost > 0,
      `the disks have lost ${lost} writes, beside ${countAcknowledged(readWriters(reports))} records`,
    );
  }),
);
