import { mock } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import t from 'tap';
import { realClock } from '../../../base/clock.ts';
import { Failover } from './failover.ts';
import { codes } from './message.ts';

const never = 1e9;
t.beforeEach(() => mock.timers.enable({ apis: ['setTimeout'] }));
t.afterEach(() => mock.timers.reset());

/** The returned function asks, and returns the index of the answering server and the simulated time. */
function simulate(delays: readonly number[], answerCodes: readonly number[] = []) {
  const failover = new Failover(
    () => delays.map((_, port) => ({ address: '192.0.2.1', port })),
    realClock,
    (_question, { port }, _isTcp, signal) =>
      new Promise((resolve) => {
        setTimeout(() => resolve(Buffer.from([port, 0, 0, answerCodes[port] ?? codes.ok])), delays[port]);
        signal.addEventListener('abort', () => resolve(null));
      }),
  );
  return async () => {
    let now = 0;
    const result = failover.ask(Buffer.alloc(12), false).then((answer) => [answer?.[0] ?? null, now]);
    while (now < 5_000) {
      now += 100;
      mock.timers.tick(100);
      await nextTurn();
    }
    return result;
  };
}

t.test('a dead first server delays one question, and is preferred again after it returns', async (t) => {
  const delays = [never, 100];
  const ask = simulate(delays);
  t.same(await ask(), [1, 1_100]);
  t.same(await ask(), [1, 100]);
  delays[0] = 300;
  t.same(await ask(), [1, 100]);
  t.same(await ask(), [0, 300]);
});

t.test('late answers count until the client is about to give up', async (t) => {
  t.same(await simulate([2_500])(), [0, 2_500]);
  t.same(await simulate([4_500, 100], [codes.ok, codes.failed])(), [0, 4_500]);
  t.same(await simulate([never, never, never])(), [null, 4_800]);
});

t.test('an error leads to the next server at once, but a missing name does not', async (t) => {
  t.same(await simulate([100, 100], [codes.refused, codes.failed])(), [1, 200]);
  t.same(await simulate([100, 100], [codes.missing])(), [0, 100]);
});
