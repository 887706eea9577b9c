import t from 'tap';
import { namesIn, type Sample, trendOf } from './trend.ts';

/** Returns a sample for each minute of two hours. */
function samplesOf(valueAt: (minute: number) => number, minutes = 120): Sample[] {
  return Array.from({ length: minutes + 1 }, (_, minute) => ({ minute, values: { x: valueAt(minute) } }));
}

const kindOf = (valueAt: (minute: number) => number, limit = {}) =>
  trendOf(samplesOf(valueAt), 'x', { allowance: 2, ...limit }).kind;

const level: Readonly<Record<string, (minute: number) => number>> = {
  'a constant': () => 7,
  'a cache that fills early': (minute) => Math.min(minute, 40) * 10,
  'a sawtooth': (minute) => (minute % 20) * 10,
  'late outliers': (minute) => (minute > 115 ? 1000 : 7),
  'a restart in the early period': (minute) => (minute >= 50 && minute < 65 ? 10 : 100),
  'a rise within the allowance': (minute) => (minute < 80 ? 7 : 9),
  'a fall': (minute) => 1000 - minute,
};
for (const [name, valueAt] of Object.entries(level))
  t.equal(kindOf(valueAt), 'level', `trendOf accepts ${name}`);

const growing: typeof level = {
  'one more in every ten minutes': (minute) => Math.floor(minute / 10),
  'a leak below a sawtooth': (minute) => (minute % 20) * 10 + minute / 4,
  'a leak behind an early outlier': (minute) => (minute === 50 ? 1000 : minute),
  'a leak that begins late': (minute) => Math.max(0, minute - 80),
};
for (const [name, valueAt] of Object.entries(growing))
  t.equal(kindOf(valueAt), 'growing', `trendOf finds ${name}`);

t.test('trendOf waits for a value that may rise for longer', async (t) => {
  const events = (minute: number) => Math.min(minute, 70);
  t.equal(
    kindOf((minute) => Math.min(minute, 90)),
    'growing',
  );
  t.equal(
    kindOf((minute) => Math.min(minute, 90), { fromMinute: 90 }),
    'level',
  );
  t.equal(kindOf(events, { fromMinute: 115 }), 'tooShort');
});

t.test('trendOf allows a large value a share of its size', async (t) => {
  const kinds = [100, 10_000].map((start) => kindOf((minute) => start + minute, { share: 0.05 }));
  t.strictSame(kinds, ['growing', 'level']);
});

t.test('trendOf gives no verdict on few samples', async (t) => {
  for (const samples of [[], samplesOf((minute) => minute * 100, 15)])
    t.strictSame(trendOf(samples, 'x', { allowance: 0 }), { kind: 'tooShort' });
  const few = samplesOf((minute) => minute * 100, 15);
  t.equal(trendOf(few, 'x', { allowance: 0, minSamples: 3 }).kind, 'growing');
});

t.test('a value that appears late counts as zero before', async (t) => {
  const samples = samplesOf(() => 1).map((one) => (one.minute < 80 ? one : { ...one, values: { y: 9 } }));
  t.strictSame(namesIn(samples), ['x', 'y']);
  t.strictSame(trendOf(samples, 'y', { allowance: 2 }), { kind: 'growing', early: 0, late: 9 });
});

t.test('trendOf accepts a rise up to the ceiling, but not beyond it', async (t) => {
  const rising = (minute: number) => minute;
  t.equal(kindOf(rising, { ceiling: 120 }), 'level');
  t.equal(kindOf(rising, { ceiling: 64 }), 'growing');
});
