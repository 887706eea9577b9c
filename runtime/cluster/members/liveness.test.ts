import t from 'tap';
import type { LogIndex, NodeId, RaftStatus } from '../../raft/types.ts';
import { Liveness } from './liveness.ts';
import { type Report, ReportBook } from './reports.ts';

const [self, voter, spare] = ['a', 'b', 'c'] as NodeId[] as [NodeId, NodeId, NodeId];
const report = { name: 'c', version: '1', port: 1, appliedIndex: 0 } as Report;

function statusWith(silentTicks: number, match = 5): RaftStatus {
  const progress = { id: voter, match: match as LogIndex, next: 6 as LogIndex, silentTicks };
  return { id: self, progress: [{ ...progress, state: 'replicate' }] } as unknown as RaftStatus;
}

function make(unreachable: number | null = null): { liveness: Liveness; book: ReportBook } {
  const book = new ReportBook();
  const times = { tickMilliseconds: 100, electionMilliseconds: () => 1000 };
  const liveness = new Liveness({ self, ...times, unreachableMilliseconds: () => unreachable }, book);
  return { liveness, book };
}

t.test('Liveness considers a replica lost after two election timeouts of silence', async (t) => {
  const { liveness } = make();
  t.notOk(liveness.isLost(voter, statusWith(19), 0));
  t.ok(liveness.isLost(voter, statusWith(20), 0));
});

t.test('isLost is true after one election timeout for a replica that refuses connections', async (t) => {
  t.ok(make(1000).liveness.isLost(voter, statusWith(10), 0));
  t.notOk(
    make(1000).liveness.isLost(voter, statusWith(9), 0),
    'a replica that answered a moment ago is not lost',
  );
  t.notOk(
    make(500).liveness.isLost(voter, statusWith(10), 0),
    'a replica whose connection broke a moment ago is not lost',
  );
  t.ok(
    make(1000).liveness.isLost(voter, statusWith(0, 0), 0),
    'a replica that never answered this leader is lost once it has been unreachable for one election timeout',
  );
});

t.test('Liveness considers a spare lost if it has not reported for three seconds', async (t) => {
  const { liveness, book } = make();
  liveness.update([spare], statusWith(0), 0);
  t.notOk(liveness.isLost(spare, statusWith(0), 2_000));
  t.notOk(liveness.isOnline(spare, statusWith(0), 2_000), 'a spare is not online before its first report');
  t.ok(liveness.isLost(spare, statusWith(0), 3_000));
  book.receive(spare, report, 'host:1', 3_500);
  t.notOk(liveness.isLost(spare, statusWith(0), 6_000));
  t.ok(liveness.isOnline(spare, statusWith(0), 6_000));
});

t.test('Liveness considers a node steady after ten seconds online', async (t) => {
  const { liveness } = make();
  liveness.update([voter], statusWith(0), 0);
  t.notOk(liveness.isSteady(voter, 9_999));
  t.ok(liveness.isSteady(voter, 10_000));
  liveness.update([voter], statusWith(20), 10_000);
  t.notOk(liveness.isSteady(voter, 10_001), 'a node that was offline is no longer steady');
});

t.test('a new member is joining until it is steady, and for two minutes at most', async (t) => {
  const { liveness } = make();
  const late = 'd' as NodeId;
  liveness.update([spare], statusWith(0), 0);
  t.notOk(liveness.isJoining(spare, 0), 'a member that was there before this leader is not');
  t.ok(liveness.isJoining(voter, 0));
  for (const now of [1_000, 11_000]) liveness.update([spare, voter, late], statusWith(0), now);
  t.same([liveness.isJoining(voter, 11_000), liveness.isJoining(late, 11_000)], [false, true]);
  t.notOk(liveness.isJoining(late, 121_000));
});
