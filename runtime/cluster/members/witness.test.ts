/** The decisions of the cluster about witnesses and broken links. */
import t from 'tap';
import type { NodeId, RaftStatus } from '../../raft/types.ts';
import { chooseHeir } from '../heir.ts';
import { CutOffWatch } from './cut-off.ts';
import { WitnessHandOver } from './role-keeper.ts';
import { witnessProblems } from './status-observer.ts';

function lookAt(a: object = {}, b: object = {}) {
  const progress = Object.entries({ a, b, standby: {} }).map(([id, more]) => ({
    id,
    state: 'replicate',
    match: 900,
    silentTicks: 0,
    ...more,
  }));
  const status = { id: 'w', lastIndex: 900, configuration: { voters: ['a', 'b', 'w'] }, progress };
  return {
    status: status as unknown as RaftStatus,
    electionTicks: 10,
    electionMilliseconds: 1_000,
    isFit: () => true,
  };
}

t.test('a witness leads until a fit voter has caught up, and then hands on at once', async (t) => {
  const handOver = new WitnessHandOver();
  t.equal(handOver.next(lookAt({ match: 1 }, { silentTicks: 10 }), 0), null);
  t.equal(handOver.next(lookAt({ state: 'snapshot' }, { state: 'probe' }), 0), null);
  t.equal(handOver.next({ ...lookAt(), isFit: () => false }, 0), null);
  t.equal(handOver.next(lookAt({ match: 899 }), 0), 'b');
});

t.test('a witness that gets the leadership back tries each voter, and ever more rarely', async (t) => {
  const handOver = new WitnessHandOver();
  let tried = '';
  for (let now = 0; now < 3_600_000; now += 1_000) {
    tried += handOver.next(lookAt(), now) ?? '';
    handOver.follow(true, 1_000, now + 500);
  }
  t.equal(tried, 'abababababa', 'in an hour');
  handOver.follow(true, 1_000, 3_630_000);
  t.equal(handOver.next(lookAt(), 3_630_000), 'a', 'a leader that has lasted ends the pause');
});

t.test('a stopping leader chooses a witness only as the last voter', async (t) => {
  const heirWith = (b: object) =>
    chooseHeir(
      lookAt({}, b).status,
      10,
      () => false,
      (id) => id === 'a',
    );
  t.strictSame([heirWith({ match: 899 }), heirWith({ silentTicks: 10 })], ['b', 'a']);
});

t.test('a node is cut off only while another voter keeps naming one leader', async (t) => {
  const watch = new CutOffWatch();
  const hear = (second: number, term: number, leading = false) => {
    watch.hear({ leading, leader: 'a' as NodeId, term }, second * 1_000);
    return watch.unreachedLeader(1_000, second * 1_000);
  };
  t.strictSame([hear(0, 1), hear(2, 1), hear(4, 2), hear(8, 2)], [null, null, null, 'a']);
  t.equal(watch.unreachedLeader(1_000, 13_000), null, 'the quorum may be lost by now');
  t.strictSame([hear(20, 2), hear(24, 2), hear(25, 2, true)], [null, 'a', null]);
});

t.test('witnessProblems names useless witnesses', async (t) => {
  const found = (names: string, voters = 3) => {
    const members = [...names].map((name) => ({ name, isWitness: name > 'r', spareOnly: name === 's' }));
    return witnessProblems({ members, voters })
      .map(({ title }) => title)
      .join();
  };
  t.strictSame([found('abw'), found('abcvw', 5), found('a', 1)], ['', '', '']);
  t.match(found('uvw'), /every member is a witness/);
  t.match(found('avw'), /v, w are witnesses/);
  t.match(found('abw', 1), /one voter/);
  t.match(found('abs'), /s never votes/);
});
