import t from 'tap';
import { overlap, readAddressRange } from '../../base/cluster-network.ts';
import { fc } from '../../testing/fast-check.ts';
import { chooseRanges, findOverlap, type ObservedRanges } from './choose-ranges.ts';
import { explainRanges } from './ranges-duty.ts';

const nothing = { pods: null, services: null };
const choose = (networks: readonly string[], more: Partial<ObservedRanges> = {}) =>
  chooseRanges({
    wanted: {},
    chosen: nothing,
    hasUsualServices: false,
    members: [
      { name: 'node-1', networks: ['192.168.1.0/24'] },
      { name: 'node-2', networks },
    ],
    ...more,
  });

t.test('chooseRanges uses the usual ranges unless they overlap a machine’s network', async (t) => {
  const cases: readonly (readonly [networks: readonly string[], pods: string, services: string])[] = [
    [[], '10.42.0.0/16', '10.96.0.0/12'],
    [['10.42.7.0/24'], '10.43.0.0/16', '10.96.0.0/12'],
    [['10.100.0.0/16'], '10.42.0.0/16', '10.112.0.0/12'],
    [['10.0.0.0/8'], '172.17.0.0/16', '172.16.0.0/16'],
    [['10.0.0.0/8', '172.16.9.0/24'], '172.18.0.0/16', '172.17.0.0/16'],
  ];
  for (const [networks, pods, services] of cases)
    t.same(choose(networks), { pods, services, problem: '' }, networks.join(' '));
});

t.test('chooseRanges never replaces a range of the configuration', async (t) => {
  const wanted = { pods: '10.7.0.0/16', services: '10.8.0.0/16' };
  t.same(choose([], { wanted }), { ...wanted, problem: '' });
  const { problem, ...chosen } = choose(['10.7.1.0/24'], { wanted });
  t.same(chosen, { pods: null, services: '10.8.0.0/16' });
  t.match(
    problem,
    /^The cluster has no addresses for pods: 10\.7\.0\.0\/16 \(cluster\.network\.pods\) overlaps 10\.7\.1\.0\/24, a network to which node-2 is connected\. Set cluster\.network\.pods to a private range/,
  );
  const own = choose([], { wanted: { pods: '10.96.0.0/16' }, hasUsualServices: true });
  t.match(own.problem, /overlaps the cluster’s range 10\.96\.0\.0\/12\./);
  t.match(
    choose(['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16']).problem,
    /no addresses for Services, because .* no addresses for pods, because the machines’ networks use all/,
  );
});

t.test(
  'chooseRanges keeps the range that existing Services use, and ranges that were chosen earlier',
  async (t) => {
    const wanted = { services: '10.8.0.0/16' };
    t.equal(choose(['10.100.0.0/16'], { wanted, hasUsualServices: true }).services, '10.96.0.0/12');
    const chosen = { pods: null, services: '10.8.0.0/16' };
    t.same(choose(['10.8.1.0/24'], { chosen, hasUsualServices: true }), {
      pods: '10.42.0.0/16',
      services: '10.8.0.0/16',
      problem: '',
    });
  },
);

t.test('chooseRanges chooses ranges that overlap neither each other nor a network', async () => {
  const network = fc
    .tuple(fc.constantFrom('10', '172', '192'), fc.nat(255), fc.nat(255), fc.integer({ min: 8, max: 30 }))
    .map(([a, b, c, length]) => readAddressRange(`${a}.${b}.${c}.0/${length}`)!.text);
  await fc.assert(
    fc.property(fc.array(network, { maxLength: 8 }), (networks) => {
      const { pods, services, problem } = choose(networks);
      if (pods === null || services === null) return problem !== '';
      const members = [{ name: 'a', networks }];
      const areApart = !overlap(readAddressRange(pods)!, readAddressRange(services)!);
      return areApart && findOverlap(pods, members) === null && findOverlap(services, members) === null;
    }),
  );
});

t.test(
  'explainRanges warns if the network of a new machine overlaps a range, and if the configuration was changed',
  async (t) => {
    const chosen = { pods: '10.42.0.0/16', services: '10.96.0.0/12' };
    t.same(explainRanges(chosen, { pods: '10.42.0.0/16' }, [{ name: 'a', networks: ['10.1.0.0/16'] }]), []);
    t.match(explainRanges(chosen, { services: '10.8.0.0/16' }, [{ name: 'a', networks: ['10.42.3.0/24'] }]), [
      /^The configuration sets cluster\.network\.services to 10\.8\.0\.0\/16, but .* set 10\.96\.0\.0\/12, or remove/,
      /^a is connected to the network 10\.42\.3\.0\/24, but the cluster uses 10\.42\.0\.0\/16 for its pods/,
    ]);
  },
);
