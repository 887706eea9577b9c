import t from 'tap';
import { StuckPods } from './stuck-pods.ts';

t.test('StuckPods reports a lasting failure once, until the work succeeds', async (t) => {
  let nowMilliseconds = 0;
  const events: string[] = [];
  const stuck = new StuckPods(
    (_, { reason }) => events.push(`${nowMilliseconds} ${reason}`),
    () => nowMilliseconds,
  );
  for (; nowMilliseconds < 60_000; nowMilliseconds += 1_000)
    stuck.add({ metadata: { uid: 'u', namespace: 'd', name: 'web' } }, 'no network');
  t.same(events, ['10000 FailedSync']);
  t.match(stuck.warnings(), [/d\/web is stuck.*no network/]);
  stuck.forget('u');
  t.same(stuck.warnings(), []);
});
