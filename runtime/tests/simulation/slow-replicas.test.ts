/** Delays all messages far beyond the configured election timeout, as overloaded machines do. */
import t from 'tap';
import { seededRandom } from '../../raft/testing/seeded-random.ts';
import { VirtualCluster } from './cluster.ts';
import { Invariants } from './invariants.ts';
import { goodNetwork, VirtualNetwork } from './network.ts';
import { Scheduler } from './scheduler.ts';

const settings = {
  heartbeatMilliseconds: 100,
  electionMilliseconds: 500,
  keepEntries: 200,
  compactEvery: 100,
  keepBytes: 1_000_000,
  segmentBytes: 65_536,
  keepRevisions: 100_000,
  historySeconds: 300,
};

t.test(
  'every replica answers a linearizable read whose round trip takes longer than that timeout',
  async (t) => {
    const [scheduler, random] = [new Scheduler(), seededRandom(1)];
    const network = new VirtualNetwork(scheduler, random);
    const invariants = new Invariants(() => {});
    const cluster = new VirtualCluster(
      { scheduler, random, network, invariants, settings, fail: t.threw },
      3,
      3,
    );
    cluster.changesAtRandom = false;
    t.teardown(() => {
      for (const node of cluster.nodes) node.crash(false);
    });
    const pass = async (seconds: number): Promise<void> => {
      for (const end = scheduler.now + seconds * 1_000; scheduler.now < end;) await scheduler.step();
    };
    for (const node of cluster.alive) node.boot();
    await pass(20);
    t.equal(cluster.leader()?.replica?.status().configuration.voters.length, 3);
    for (const delay of [100, 200, 300, 400]) {
      network.quality = { ...goodNetwork, minDelayMilliseconds: delay, maxDelayMilliseconds: delay };
      await pass(10);
    }
    const read = cluster.alive.map(({ store }) =>
      store?.range({ key: Uint8Array.of(1) }).then(
        () => 'answered',
        (error: Error) => error.message,
      ),
    );
    await pass(60);
    t.strictSame(await Promise.all(read), ['answered', 'answered', 'answered']);
  },
);
