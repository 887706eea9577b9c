import t from 'tap';
import { type DiskObservation, decideDiskHealth } from './disk-health.ts';

const sound: DiskObservation = {
  isFull: false,
  isLow: false,
  waitingMilliseconds: 0,
  syncMilliseconds: Array(20).fill(4),
};
const decide = (changes: Partial<DiskObservation>) => decideDiskHealth({ ...sound, ...changes });

t.test('decideDiskHealth reports a full, a nearly full and an unresponsive disk', async (t) => {
  t.equal(decide({}), null);
  t.match(decide({ isFull: true, isLow: true }), { stores: false, text: /is full/ });
  t.match(decide({ isLow: true }), { stores: false, text: /nearly full/ });
  t.match(decide({ waitingMilliseconds: 8_000 }), { stores: false, text: /does not answer/ });
  t.equal(decide({ waitingMilliseconds: 3_000 }), null, 'a memory card may be silent for three seconds');
});

t.test('decideDiskHealth judges a slow disk by the median of its writes', async (t) => {
  t.match(decide({ syncMilliseconds: Array(10).fill(2_000) }), { stores: true, text: /very slow/ });
  t.equal(decide({ syncMilliseconds: [2_000, 2_000, 3, 3, 3, 3, 3, 3, 3] }), null);
  t.equal(decide({ syncMilliseconds: [2_000, 2_000] }), null, 'two writes are too few to judge a disk');
});
