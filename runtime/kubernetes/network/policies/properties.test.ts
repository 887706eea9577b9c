/** Writes random policies to a real kernel, one change after another, and compares packets with a model. */
import assert from 'node:assert/strict';
import t from 'tap';
import { fc } from '../../../testing/fast-check.ts';
import { isLongRun } from '../../../testing/long-run.ts';
import type { Labels } from '../../api/selectors/label-selector.ts';
import { Machine, whyNoMachines } from '../testing/machines.ts';
import { linkOf } from './peers.ts';
import { planPolicies } from './plan-policies.ts';
import { changesText, type Ruleset } from './ruleset.ts';
import { allows } from './testing/model.ts';
import { type Prober, probedPorts, startProber } from './testing/prober.ts';

t.setTimeout(900_000);

const few = <Value>(value: fc.Arbitrary<Value>) => fc.array(value, { maxLength: 3 });
const namespace = fc.constantFrom('x', 'y');
const labels = fc.constantFrom<Labels>({}, { a: '1' }, { a: '2' }, { a: '1', b: '1' });
const expression = fc.oneof(
  fc.constantFrom('In', 'NotIn').map((operator) => ({ key: 'a', operator, values: ['1', '3'] })),
  fc.constantFrom('Exists', 'DoesNotExist').map((operator) => ({ key: 'b', operator })),
);
const selector = fc.record(
  { matchLabels: labels, matchExpressions: fc.array(expression, { maxLength: 1 }) },
  { requiredKeys: [] },
);
const block = (cidrs: string[], holes: string[]) =>
  fc.record({
    ipBlock: fc.record({ cidr: fc.constantFrom(...cidrs), except: few(fc.constantFrom(...holes)) }),
  });
const peer = fc.oneof(
  fc.record({ podSelector: selector }),
  fc.record({ namespaceSelector: selector, podSelector: selector }, { requiredKeys: ['namespaceSelector'] }),
  block(['0.0.0.0/0', '10.42.1.1/30'], ['10.42.1.2/31', '10.42.1.2/32', '10.42.1.3/32']),
  block(['::/0', 'fd42::4/126'], ['fd42::4/127', 'fd42::5/128']),
);
const protocol = fc.constantFrom('TCP', 'UDP', 'SCTP');
const number = fc.constantFrom(...probedPorts);
const name = fc.constantFrom('web', 'admin');
const ports = few(
  fc.oneof(
    fc.record({ protocol, port: fc.oneof(number, name) }, { requiredKeys: ['protocol'] }),
    fc.record({ protocol, port: fc.constantFrom(1, 81), endPort: fc.constantFrom(81, 65_535) }),
  ),
);
const spec = fc.record({
  podSelector: selector,
  policyTypes: fc.subarray(['Ingress', 'Egress'], { minLength: 1 }),
  ingress: few(fc.record({ from: few(peer), ports })),
  egress: few(fc.record({ to: few(peer), ports })),
});
const pod = fc.record({ namespace, labels, ports: few(fc.record({ name, protocol, port: number })) });
const worlds = fc.record({
  policies: fc.array(fc.record({ namespace, spec }), { maxLength: 5 }),
  pods: fc.tuple(pod, pod, pod, pod),
  namespaces: fc.record({ x: labels, y: labels }),
  isRestart: fc.constantFrom(false, false, false, true),
});
const targets = [0, 1].flatMap((family) =>
  (['TCP', 'UDP'] as const).flatMap((protocol) => probedPorts.map((port) => ({ family, protocol, port }))),
);

t.test(
  'the kernel passes exactly the connections that the model allows',
  { skip: whyNoMachines() },
  async (t) => {
    const ranges = [
      { pods: '10.42.1.0/24', node: '10.42.1.1' },
      { pods: 'fd42::/64', node: 'fd42::1' },
    ];
    const machine = await Machine.start({ addresses: [], pods: ranges });
    t.teardown(() => machine.close());
    const running: { addresses: readonly string[]; links: string[]; probe: Prober }[] = [];
    for (const id of 'abcd')
      running.push({
        addresses: await machine.startPod(id),
        links: [linkOf(id)],
        probe: await startProber(machine, id),
      });
    let written: Ruleset | null = null;
    const counts = { passed: 0, dropped: 0 };
    const property = fc.property(worlds, async (world) => {
      const pods = world.pods.map((one, index) => ({
        ...one,
        ...running[index]!,
        namespaceLabels: world.namespaces[one.namespace],
      }));
      const policies = world.policies.map(({ namespace, spec }, index) => ({
        metadata: { namespace, name: `p${index}` },
        spec,
      }));
      // The first pod stands for one of another node, whose policies this node does not enforce.
      const plan = planPolicies({
        policies,
        others: pods.slice(0, 1),
        local: pods.slice(1),
        namespaces: new Map(Object.entries(world.namespaces)),
        dnsAddress: '10.96.0.10',
        ingressSources: [
          { family: 'ip', text: '10.42.1.0' },
          { family: 'ip6', text: 'fd42::' },
        ],
      });
      await machine.ask({
        operation: 'nft',
        input: `${changesText(world.isRestart ? null : written, plan)}\n`,
      });
      written = plan;
      const checks = pods.map(async (from) => {
        const attempts = pods
          .filter((to) => to !== from)
          .flatMap((to) =>
            targets.map(({ family, ...target }) => {
              const end = (one: typeof to) => ({ ...one, address: one.addresses[family] ?? '' });
              const connection = { from: end(from), to: end(to), ...target };
              const isExpected =
                (from === pods[0] || allows(policies, 'Egress', connection)) &&
                (to === pods[0] || allows(policies, 'Ingress', connection));
              counts[isExpected ? 'passed' : 'dropped'] += 1;
              return { from: connection.from.address, address: connection.to.address, ...target, isExpected };
            }),
          );
        const answers = await from.probe(attempts);
        return attempts.filter(({ isExpected }, index) => answers[index] !== isExpected);
      });
      assert.deepEqual((await Promise.all(checks)).flat(), []);
    });
    await fc.assert(property, {
      numRuns: isLongRun ? 500 : 50,
      endOnFailure: true,
      plugins: [fc.defaultReporter({ includeErrorInReport: true })],
    });
    t.ok(counts.passed > 500 && counts.dropped > 500, JSON.stringify(counts));
  },
);
