import t from 'tap';
import { createLog } from '../base/logging/log.ts';
import { StoreError } from '../datastore/store.ts';
import { DutyRound } from './duty-round.ts';

function makeRound(fail: (name: string) => Error | null) {
  const done: string[] = [];
  const duties = ['rotate keys', 'count voters', 'close enrolment'].map((name) => ({
    name,
    run: () => {
      const error = fail(name);
      if (error !== null) throw error;
      done.push(name);
    },
  }));
  return {
    done,
    round: new DutyRound(
      duties,
      createLog(() => {}),
    ),
  };
}

t.test('DutyRound runs the other duties after one has failed, and reports the failure', async (t) => {
  let isBroken = true;
  const { done, round } = makeRound((name) =>
    isBroken && name === 'rotate keys' ? new TypeError('x is undefined') : null,
  );
  await round.run();
  t.same(done, ['count voters', 'close enrolment']);
  t.same(round.problems, ['The leader cannot rotate keys: x is undefined']);
  isBroken = false;
  await round.run();
  t.same(round.problems, [], 'a duty that succeeds is no longer a problem');
});

t.test('DutyRound ends the round and reports no problem if the store is unavailable', async (t) => {
  const { done, round } = makeRound((name) =>
    name === 'count voters' ? new StoreError('unavailable', 'no leader') : null,
  );
  await round.run();
  t.same(done, ['rotate keys']);
  t.same(round.problems, []);
});

t.test('DutyRound runs and reports nothing more once it is closed', async (t) => {
  for (const error of [null, new Error('The database connection is not open')]) {
    const { done, round } = makeRound(() => {
      round.close();
      return error;
    });
    await round.run();
    t.same(done, error === null ? ['rotate keys'] : []);
    t.same(round.problems, []);
  }
});
