import t from 'tap';
import { noAnswer } from './tolerated-errors.ts';
import { until } from './until.ts';

function failOnce(error: Error, tolerated?: RegExp): Promise<boolean> {
  const errors = [error];
  return until('it works', () => errors.length === 0 || Promise.reject(errors.pop()), 60, tolerated);
}

t.test('until waits through a state that may change', async (t) => {
  t.ok(await failOnce(new Error('kubectl get pod a ended with 1: not found')));
  t.ok(await failOnce(new TypeError("Cannot read properties of undefined (reading 'status')")));
});

t.test('until fails at an exception of the product, although the next try would pass', async (t) => {
  await t.rejects(failOnce(new Error('trivet status ended with 1: Cannot read properties of null')), /null/);
  await t.rejects(failOnce(new TypeError('node.ask is not a function')), /node.ask/);
  await t.rejects(failOnce(new Error('trivet status --jsn ended with 2: unknown option')), /--jsn/);
});

t.test('until tolerates only the named errors', async (t) => {
  t.ok(await failOnce(new Error('connect ECONNREFUSED 127.0.0.1:6443'), noAnswer));
  await t.rejects(failOnce(new Error('Error from server (Forbidden)'), noAnswer), /Forbidden/);
});
