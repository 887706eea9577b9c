/**
 * Random Services and pods compete for a few ports. The test reads the elements that a node writes as the
 * kernel would, and compares the result with the claims and with the reported problems.
 */
import assert from 'node:assert/strict';
import t from 'tap';
import { fc } from '../../../testing/fast-check.ts';
import type { Pod, Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import { AddressOwners } from './address-owners.ts';
import { hostPortElements } from './host-ports.ts';
import { serviceElements } from './service-elements.ts';

const [ofNode, floating] = ['192.0.2.1', '192.0.2.200'];
const ports = [80, 30_001, 30_002];

const claim = fc.record({
  way: fc.constantFrom('nodePort', 'status', 'externalIPs', 'hostPort', 'hostIP'),
  address: fc.constantFrom(ofNode, floating),
  port: fc.constantFrom(...ports),
  year: fc.integer({ min: 2020, max: 2022 }),
  hasEndpoint: fc.boolean(),
});
type Claim = (typeof claim extends fc.Arbitrary<infer Value> ? Value : never) & { readonly number: number };

const isPod = ({ way }: Claim) => way === 'hostPort' || way === 'hostIP';
const keyOf = ({ number }: Claim) => `n${number}/a`;
const targetOf = ({ number }: Claim) => `10.42.1.${number + 2}`;
const addressOf = ({ way, address }: Claim) => (way === 'status' || way === 'externalIPs' ? address : ofNode);

/** The API gives a node port only once, and the scheduler a host port. */
const claims = fc
  .uniqueArray(claim, {
    maxLength: 6,
    selector: (one) =>
      one.way.includes('host') ? `host ${one.port}` : one.way === 'nodePort' ? one.port : one,
  })
  .map((all) =>
    all
      .map((one, number): Claim => ({ ...one, number }))
      .filter(({ way, port }) => way !== 'nodePort' || port > 80),
  );

function serviceOf(one: Claim): Service {
  const { way, address, port, year } = one;
  return {
    metadata: { creationTimestamp: String(year) },
    spec: {
      ports: [way === 'nodePort' ? { port: 1, nodePort: port } : { port }],
      externalIPs: way === 'externalIPs' ? [address] : [],
    },
    status: { loadBalancer: { ingress: way === 'status' ? [{ ip: address }] : [] } },
  };
}

function podOf(one: Claim): Pod {
  const port = { containerPort: 8080, hostPort: one.port, hostIP: one.way === 'hostIP' ? ofNode : '' };
  return {
    metadata: { namespace: `n${one.number}`, name: 'a' },
    spec: { containers: [{ name: 'a', ports: [port] }] },
    status: { podIPs: [{ ip: targetOf(one) }] },
  };
}

/** Adds the claims one by one, and writes only the Services that the table names, as a node does. */
function finish(arrivals: readonly Claim[], removed: readonly Claim[]) {
  const owners = new AddressOwners(
    (address) => address === floating,
    () => new Set([ofNode]),
  );
  const written = new Map<string, ReadonlyMap<string, string>>();
  const present = new Map<string, Claim>();
  const change = (key: string, next: Claim | null): void => {
    if (next === null) present.delete(key);
    else present.set(key, next);
    for (const affected of owners.update([[key, next && serviceOf(next)]])) {
      const one = present.get(affected);
      const endpoints = one?.hasEndpoint ? [{ addresses: [targetOf(one)] }] : [];
      const slices = [{ addressType: 'IPv4', ports: [{ port: 8080 }], endpoints }];
      const isTaken = (address: string, port: string) => owners.ownerOf(address, port)?.key !== affected;
      const view = { nodeName: 'a', zone: '', isLost: () => false, isTaken };
      written.set(affected, serviceElements(one ? serviceOf(one) : {}, slices, 'ip', view));
    }
  };
  for (const one of arrivals) if (!isPod(one)) change(keyOf(one), one);
  for (const one of removed) change(keyOf(one), null);
  const pods = arrivals.filter((one) => isPod(one) && !removed.includes(one)).map(podOf);
  written.set('pods', hostPortElements('ip', pods, [], owners.isTaken));
  return { owners, elements: [...written.values()].flatMap((one) => [...one]) };
}

/** Follows the order of the chain `incoming`. Returns an address, `refused`, or null. */
function deliver(elements: ReadonlyMap<string, string>, address: string, port: number): string | null {
  const keys = [
    ['', `${address} . tcp . ${port}`],
    ...(address === ofNode ? [['node-', `tcp . ${port}`]] : []),
  ];
  for (const [kind, key] of keys) {
    if (elements.has(`${kind}services ${key}`))
      return elements.get(`${kind}endpoints ${key} . 0`)!.split(' ')[0]!;
    if (elements.has(`${kind}refused ${key}`)) return 'refused';
  }
  return null;
}

t.test('each port leads to one of its claimants, in any order, and all others are reported', async () => {
  const cases = claims.chain((all) =>
    fc.tuple(fc.constant(all), fc.shuffledSubarray(all, { minLength: all.length }), fc.subarray(all)),
  );
  await fc.assert(
    fc.property(cases, ([all, arrivals, removed]) => {
      const left = all.filter((one) => !removed.includes(one));
      const { owners, elements } = finish(arrivals, removed);
      assert.equal(new Map(elements).size, elements.length, 'no two objects write one element');
      assert.deepEqual(new Map(elements), new Map(finish(left, []).elements), 'the history does not matter');
      const isReported = (one: Claim) =>
        isPod(one) ? owners.explainLossOfPod(podOf(one), [ofNode]) !== null : owners.losses.has(keyOf(one));
      for (const rivals of Map.groupBy(left, (one) => `${addressOf(one)} ${one.port}`).values()) {
        const [winner, ...others] = rivals.filter((one) => !isReported(one));
        assert.ok(winner && others.length === 0, 'all but one are reported');
        assert.equal(
          deliver(new Map(elements), addressOf(winner), winner.port),
          winner.hasEndpoint || isPod(winner) ? targetOf(winner) : 'refused',
        );
        const nodePort = rivals.find(({ way }) => way === 'nodePort');
        assert.ok(!nodePort || winner.year <= nodePort.year, 'no later Service takes a node port');
      }
    }),
    { numRuns: 1_000 },
  );
});
