import t from 'tap';
import { counter, formatMetrics, gauge } from './metric-page.ts';

t.test('formatMetrics escapes text, writes timestamps, and leaves out empty metrics', async (t) => {
  const pieces = await formatMetrics([
    counter('a_total', 'One\n"two"', [{ labels: { x: '"\\\n', y: '' }, value: 1.5, timeMilliseconds: 7.2 }]),
    gauge('missing', 'None.', undefined),
    gauge('b', 'B.', Number.POSITIVE_INFINITY),
  ]);
  t.same(pieces.join('').trim().split('\n'), [
    '# HELP a_total One\\n"two"',
    '# TYPE a_total counter',
    'a_total{x="\\"\\\\\\n",y=""} 1.5 7',
    '# HELP b B.',
    '# TYPE b gauge',
    'b +Inf',
  ]);
});

t.test('formatMetrics lets other work run during a long page', async (t) => {
  let hasRun = false;
  setImmediate(() => {
    hasRun = true;
  });
  const samples = Array.from({ length: 2_500 }, (_, value) => ({ labels: { n: `${value}` }, value }));
  const pieces = await formatMetrics([gauge('a', 'A.', samples)]);
  t.equal(pieces.join('').match(/^a\{/gm)?.length, 2_500);
  t.ok(hasRun);
});
