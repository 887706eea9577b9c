import { once } from 'node:events';
import t from 'tap';
import { firstAnswer } from './first-answer.ts';

const isGood = (answer: string): boolean => answer === 'good';
const refused = () => Promise.reject(new Error('refused'));

t.test('firstAnswer passes over silent, failing and poor addresses, and asks no further', async (t) => {
  using _likeOpenSocket = setInterval(() => {}, 1_000);
  const events: string[] = [];
  const silent = async (signal: AbortSignal) => {
    signal.onabort = () => events.push('aborted');
    return String(await once(signal, 'abort'));
  };
  const unused = async () => String(events.push('asked'));
  t.equal(
    await firstAnswer([silent, refused, async () => 'poor', async () => 'good', unused], isGood),
    'good',
  );
  t.strictSame(events, ['aborted']);
});

t.test('firstAnswer takes a poor answer if there is no other', async (t) => {
  t.equal(await firstAnswer([refused, async () => 'poor'], isGood), 'poor');
  await t.rejects(firstAnswer([refused], isGood), AggregateError);
});
