import assert from 'node:assert/strict';
import t from 'tap';
import { pick, type Random, seededRandom } from '../../../raft/testing/seeded-random.ts';
import { type SimulatedNode, SimulatedSite } from './testing/simulated-site.ts';
import { timingOf } from './timing.ts';

const seeds = Number(process.env.FLOATING_SEEDS ?? 20);

/** Runs a scenario for each seed, on a site whose address has a holder. */
function scenario(
  name: string,
  run: (site: SimulatedSite, holder: SimulatedNode, random: Random) => void,
  electionMilliseconds = 500,
): void {
  t.test(name, async (t) => {
    const failures = Array.from({ length: seeds }, (_, seed) => {
      const random = seededRandom(seed + 1);
      const site = new SimulatedSite(timingOf('services', electionMilliseconds), random);
      site.run(8_000 + random() * 1_000);
      try {
        run(site, site.holders()[0]!, random);
        return [];
      } catch (error) {
        return `seed ${seed + 1} at ${site.now} ms: ${(error as Error).message}`;
      }
    });
    t.strictSame(failures.flat().slice(0, 5), []);
  });
}

function assertSettled(site: SimulatedSite): void {
  const { takes, revision } = site;
  site.run(20_000, () => assert.equal(site.holders().length, 1));
  assert.ok(site.stored?.owner === site.holders()[0], 'the holder has the lease');
  assert.deepEqual([site.takes, site.revision], [takes, revision]);
}

for (const election of [500, 2_000])
  scenario(
    `random faults leave one holder on each segment (election ${election} ms)`,
    (site, _, random) => {
      let joinedAt = 0;
      const check = (): void => {
        const segments = site.holders().map(({ segment }) => segment);
        assert.ok(site.now - joinedAt < 1_100 || new Set(segments).size === segments.length, 'two holders');
      };
      const move = (node: SimulatedNode, segment: number, reachesPeers: boolean): void => {
        if (node.segment !== segment) joinedAt = site.now;
        Object.assign(node, { segment, reachesPeers, isOn: true, canServe: true });
      };
      const repair = (node: SimulatedNode) => move(node, 0, true);
      const faults: readonly ((node: SimulatedNode) => unknown)[] = [
        repair,
        repair,
        (node) => node.cutPower(),
        (node) => node.restartAgent(),
        (node) => move(node, 0, false),
        (node) => move(node, 1, false),
        (node) => move(node, 1, true),
        (node) => Object.assign(node, { canServe: false }),
        (node) => Object.assign(node, { nextTickAt: site.now + random() * 25_000 }),
        () => Object.assign(site, { electionEndsAt: site.now + random() * 5_000 }),
      ];
      for (let round = 0; round < 60; round += 1) {
        pick(random, faults)(pick(random, [...site.nodes, ...site.holders()]));
        site.run(random() ** 2 * 8_000, check);
      }
      site.nodes.forEach(repair);
      site.run(90_000, check);
      assertSettled(site);
    },
    election,
  );

for (const [election, limit] of [
  [0, 3_000],
  [2_000, 4_000],
  [10_000, 4_000],
] as const)
  scenario(
    `the address moves once, within ${limit} ms, beside an election of ${election} ms`,
    (site, holder) => {
      holder.cutPower();
      site.electionEndsAt = site.now + election;
      site.run(limit);
      site.run(15_000, () => assert.equal(site.holders().length, 1));
      assertSettled(site);
      assert.equal(site.takes, 2);
    },
  );

scenario(
  'stalls, restarts and elections on slow machines move nothing',
  (site, holder, random) => {
    for (let round = 0; round < 10; round += 1) {
      site.electionEndsAt = site.now + random() * 15_000;
      site.run(20_000);
      pick(random, site.nodes).nextTickAt = site.now + random() * 40_000;
      site.run(42_000);
      holder.restartAgent();
      site.run(2_000);
    }
    assert.equal(site.takes, 1);
  },
  2_000,
);

scenario('a holder that loses only its peers yields to the lease', (site, holder) => {
  holder.reachesPeers = false;
  site.run(8_000);
  assert.ok(!holder.helper.isHeld);
  assertSettled(site);
});

scenario('nodes that hear no ARP of each other do not fight for the lease', (site) => {
  for (const [index, node] of site.nodes.entries()) node.segment = index;
  site.run(10_000);
  assertSettled(site);
});

scenario(
  'a machine that returns alone serves, and keeps the address when the others return',
  (site, holder) => {
    for (const node of site.nodes) node.cutPower();
    const others = site.nodes.filter((node) => node !== holder);
    for (const node of others) {
      node.isOn = true;
      site.run(5_000);
      assert.ok(others[0]?.helper.isHeld);
    }
    assertSettled(site);
  },
);

scenario('nobody takes an address while another device answers', (site, holder) => {
  holder.cutPower();
  site.hasStranger = true;
  site.run(40_000, () => assert.equal(site.holders().length, 0));
  site.hasStranger = false;
  site.run(5_000);
  assertSettled(site);
});
