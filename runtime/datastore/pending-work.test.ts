import t from 'tap';
import type { Entry, LogIndex, Term } from '../raft/types.ts';
import { realDependencies } from './clock.ts';
import { LostError, PendingWork } from './pending-work.ts';
import { joinCommand } from './state-machine/command-codec.ts';

function entry(index: number, term: number): Entry {
  return { index: index as LogIndex, term: term as Term, kind: 'empty', data: new Uint8Array() };
}

t.test('PendingWork returns a result only if the applied entry has the term of the proposal', async (t) => {
  const pending = new PendingWork(realDependencies);
  const ours = pending.expectResult(5 as LogIndex, 1 as Term);
  const theirs = pending.expectResult(6 as LogIndex, 1 as Term);
  const result = { kind: 'done', revision: 1 } as const;
  const results = new Map([
    [5, result],
    [6, result],
  ] as [LogIndex, typeof result][]);
  pending.applied(6 as LogIndex, results, [entry(5, 1), entry(6, 2)]);
  t.equal(await ours, result);
  await t.rejects(theirs, LostError);
});

t.test(
  'expectRead resolves with true when the state has reached the index, and with false if there is no response',
  async (t) => {
    const pending = new PendingWork(realDependencies);
    const read = pending.expectRead(10_000);
    const unanswered = pending.expectRead(20);
    let served = false;
    read.done.then(() => {
      served = true;
    });
    pending.readConfirmed(read.context, 7 as LogIndex);
    pending.servable(6 as LogIndex);
    await new Promise((resolve) => setImmediate(resolve));
    t.equal(served, false);
    pending.servable(7 as LogIndex);
    t.equal(await read.done, true);
    t.equal(await unanswered.done, false);
  },
);

t.test('expectCommand resolves with the result of its own command, at any index', async (t) => {
  const pending = new PendingWork(realDependencies);
  const command = (session: number, sequence: number) =>
    joinCommand({ session, sequence, acknowledged: 1 }, new Uint8Array());
  const [ours, cancelled] = [pending.expectCommand(command(1, 23)), pending.expectCommand(command(1, 24))];
  cancelled.cancel();
  const commands = [new Uint8Array([1]), command(12, 3), command(1, 24), command(1, 23), command(1, 23)];
  const entries = commands.map((data, index) => ({ ...entry(index + 1, 1), kind: 'command', data }) as const);
  const results = new Map(entries.map(({ index }) => [index, { kind: 'done', revision: index } as const]));
  pending.applied(5 as LogIndex, results, entries);
  t.same(await ours.result, { kind: 'done', revision: 4 });
  t.equal(await Promise.race([cancelled.result, 'still waiting']), 'still waiting');
});

t.test('results may be late only while no read and no other command waits', async (t) => {
  const pending = new PendingWork(realDependencies);
  t.equal(pending.mayBeLate, false, 'a follower expects no results, and applies its entries at once');
  void pending.expectResult(2 as LogIndex, 1 as Term, 'late');
  t.equal(pending.mayBeLate, true);
  const read = pending.expectRead(1_000);
  t.equal(pending.mayBeLate, false);
  pending.readConfirmed(read.context, null);
  const forwarded = pending.expectCommand(
    joinCommand({ session: 1, sequence: 1, acknowledged: 1 }, new Uint8Array()),
  );
  t.equal(pending.mayBeLate, false);
  forwarded.cancel();
  void pending.expectResult(1 as LogIndex, 1 as Term);
  t.equal(pending.mayBeLate, false);
  pending.applied(1 as LogIndex, new Map([[1 as LogIndex, { kind: 'done', revision: 1 }]]), [entry(1, 1)]);
  t.equal(pending.mayBeLate, true);
});
