import t from 'tap';
import { settle } from '../../../testing/fake-clock.ts';
import { FirstRounds } from './first-rounds.ts';

/** Returns how many of the rounds had ended when `done` resolved. */
async function roundsUntilDone(
  earlier: readonly string[],
  rounds: readonly string[],
): Promise<number | null> {
  const first = new FirstRounds(earlier);
  let [ended, result] = [0, null as number | null];
  void first.done.then(() => (result = ended));
  for (const uid of rounds) {
    await settle();
    ended += 1;
    first.ended(uid);
  }
  await settle();
  return result;
}

t.test('FirstRounds waits for every earlier pod, or else for any pod', async (t) => {
  t.equal(await roundsUntilDone(['a', 'b', 'a'], ['a', 'new', 'a', 'b', 'new']), 4);
  t.equal(await roundsUntilDone([], ['new', 'other']), 1);
  t.equal(await roundsUntilDone([], []), null);
});
