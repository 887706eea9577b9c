import t from 'tap';
import { grownSize, planNeed } from './growth.ts';
import { gibibyte, sampleRecord } from './testing/samples.ts';

const usage = (size: number, free: number, ffree = 100) => ({
  bsize: gibibyte / 100,
  blocks: size * 100,
  bavail: free * 100,
  files: 100,
  ffree,
});

t.test('planNeed doubles a volume that is half full of bytes or of files', async (t) => {
  t.equal(planNeed(usage(2, 1.1), 2 * gibibyte, 0), 0);
  t.equal(planNeed(usage(2, 0.9), 2 * gibibyte, 0), 4 * gibibyte);
  t.equal(planNeed(usage(2, 1.9, 40), 2 * gibibyte, 0), 4 * gibibyte);
});

t.test('a large volume keeps 8 GiB free, and grows by 16 GiB', async (t) => {
  t.equal(planNeed(usage(100, 9), 100 * gibibyte, 0), 0);
  t.equal(planNeed(usage(100, 7), 100 * gibibyte, 0), 116 * gibibyte);
});

t.test('planNeed withdraws an open request only after real relief', async (t) => {
  t.equal(planNeed(usage(2, 1.1), 2 * gibibyte, 4 * gibibyte), 4 * gibibyte);
  t.equal(planNeed(usage(2, 1.5), 2 * gibibyte, 4 * gibibyte), 0);
});

t.test('grownSize takes at most half of the room, one step at a time', async (t) => {
  t.equal(grownSize(sampleRecord(), 2 * gibibyte, 10 * gibibyte), 2 * gibibyte);
  t.equal(grownSize(sampleRecord(), 2 * gibibyte, gibibyte), 1.5 * gibibyte);
  t.ok(grownSize(sampleRecord(), 2 * gibibyte, 0) > gibibyte, 'a full disk is reported as the obstacle');
  t.equal(grownSize(sampleRecord({ wantedBytes: 1.5 * gibibyte }), 2 * gibibyte, 10 * gibibyte), 0);
});
