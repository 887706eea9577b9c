import t from 'tap';
import { until } from '../../testing/until.ts';
import { type ClusterView, followMembers } from './members.ts';

t.test('followMembers counts a member as lost only if the leader says so', async (t) => {
  const nodes = (online: boolean): ClusterView['nodes'] => [
    { id: 'a', name: 'one', address: '', online, failureDomain: '', role: 'voter' },
  ];
  const seen = (online: boolean, time: number | null): ClusterView => {
    return { nodes: nodes(online), time, clusterId: 'c', highAvailability: false, leader: 'a' };
  };
  let view = seen(true, 1);
  const members = followMembers(
    async () => view,
    () => null,
  );
  t.teardown(members.close);
  await until('the leader has answered', () => members.known());
  t.has(members.known(), [{ id: 'a', isOnline: true }]);
  view = seen(false, null);
  await until('the leader does not answer', () => members.known() === null);
  view = seen(false, 2);
  await until('the leader answers again', () => members.known());
  t.has(members.known(), [{ id: 'a', isOnline: false }]);
  t.has(members.cluster(), { id: 'c', members: [{ name: 'one', isLeader: true, isOnline: false }] });
});

const today = Date.UTC(2027, 0, 1);

for (const [before, after] of [
  [1970, 2027],
  [2099, 2027],
  [2027, 2099],
] as const)
  t.test(
    `followMembers keeps the agreed time when this clock is set from ${before} to ${after}`,
    async (t) => {
      let [wall, monotonic] = [Date.UTC(before, 0, 1), 0];
      t.capture(Date, 'now', () => wall + monotonic);
      t.capture(performance, 'now', () => monotonic);
      const view = { nodes: [], time: today, clusterId: 'c', highAvailability: false, leader: 'a' };
      const members = followMembers(
        async () => view,
        () => null,
      );
      members.close();
      await until('the leader has answered', members.isTimeAgreed);
      [wall, monotonic] = [Date.UTC(after, 0, 1), 1_000];
      t.equal(members.nowMilliseconds(), today + 1_000);
      monotonic = 3_600_000;
      t.equal(members.nowMilliseconds(), wall + monotonic, 'without a leader, the clock counts again');
    },
  );

t.test('followMembers keeps a member online while a new leader waits for it', async (t) => {
  const states = [{ online: true }, { online: false, isAwaited: true }, { online: false }];
  const listed: (boolean | undefined)[] = [];
  const look = async (): Promise<ClusterView> => {
    await Promise.resolve();
    const node = { id: 'a', name: 'one', address: '', failureDomain: '', role: 'voter' } as const;
    const nodes = [{ ...node, ...states[listed.length]! }];
    listed.push(members.known()?.[0]?.isOnline);
    return { nodes, time: 1, clusterId: 'c', highAvailability: false, leader: 'b' };
  };
  const members = followMembers(look, () => null);
  t.teardown(members.close);
  await until('the leader gives the member up', () => !members.isOnline('one'));
  t.strictSame(listed, [undefined, true, true]);
});
