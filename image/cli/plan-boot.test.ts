import t from 'tap';
import { parse } from 'yaml';
import type { RecipeBeside } from '../builder/recipe/recipe-beside.ts';
import { type BootOptions, planBoot, planTiming } from './plan-boot.ts';

const gibibyte = 2 ** 30;
const image = { sizeBytes: gibibyte, architecture: 'x86_64', bootChain: 'systemd-boot' } as const;
const defaults: BootOptions = { nodes: 3, direct: false, online: false, disk: undefined, publish: [] };
const plan = (options: Partial<BootOptions>, recipe: RecipeBeside | null = { cluster: {} }) =>
  planBoot({ ...defaults, ...options }, image, recipe, {});

t.test('planBoot lets the cluster expect the machines that start, as far as it admits them', async (t) => {
  const cases: readonly (readonly [nodes: number, recipe: RecipeBeside | null, expect: number | null])[] = [
    [1, { cluster: { expect: 3 } }, 1],
    [3, { cluster: { expect: 1 } }, 3],
    [3, { cluster: {} }, null],
    [9, { cluster: {} }, 7],
    [4, { cluster: { enrolment: { nodes: 3 } } }, null],
    [2, null, 2],
    [1, {}, null],
  ];
  for (const [nodes, recipe, expect] of cases) {
    const configs = plan({ nodes }, recipe).firmwareStrings.map((text) => atob(text.replace(/^.*?=/, '')));
    t.same(configs, expect === null ? [] : [`cluster: { expect: ${expect} }\n`]);
  }
  const arm = planBoot(
    { ...defaults, nodes: 1, direct: true },
    { ...image, architecture: 'arm64' },
    null,
    {},
  );
  t.match(arm.notices[1], /give --nodes 3, or change the recipe/);
});

t.test('planBoot slows the heartbeats of emulated machines, unless another timing applies', async (t) => {
  const configOf = (options: Partial<BootOptions>, recipe: RecipeBeside | null) => {
    const all = { ...defaults, ...options };
    const { firmwareStrings } = planBoot(all, image, recipe, planTiming(all, image, recipe, 'tcg'));
    return firmwareStrings.map((text) => parse(atob(text.replace(/^.*?=/, ''))));
  };
  const datastore = { heartbeatMilliseconds: 1000, electionMilliseconds: 5000 };
  const withPeers = { cluster: {}, agent: { discovery: { addresses: ['192.0.2.11'] } } };
  t.same(configOf({ nodes: 1 }, null), [{ cluster: { expect: 1 }, datastore }]);
  t.same(configOf({ online: true }, { cluster: {} }), [{ datastore }]);
  t.same(planTiming(defaults, image, null, 'kvm'), {});
  t.same(planTiming({ ...defaults, direct: true }, { ...image, architecture: 'arm64' }, null, 'tcg'), {});
  t.same(configOf({}, withPeers), [{ datastore }]);
  t.same(configOf({ online: true }, withPeers), []);
  t.same(configOf({ online: true }, {}), []);
  t.same(configOf({}, { cluster: {}, agent: { datastore: { electionMilliseconds: 500 } } }), []);
});

t.test('planBoot keeps the machines offline unless asked, and says so', async (t) => {
  t.match(plan({}), { gateway: { isOnline: false }, notices: [/cannot pull images: give --online/] });
  t.match(plan({ online: true }), { gateway: { isOnline: true }, notices: [/are online/] });
  t.throws(() => plan({ publish: ['5300:30053/udp'] }), /5300\/udp needs --online/);
  t.equal(plan({}, { agent: { api: { port: 8001 } } }).gateway.apiPort, 8001);
});

t.test('planBoot reads the size of the disks', async (t) => {
  t.equal(plan({}).diskBytes, 5 * gibibyte);
  for (const disk of ['2.5G', '2560m', '2.5GiB', '2.5 GB']) t.equal(plan({ disk }).diskBytes, 2.5 * gibibyte);
  for (const disk of ['', '20', '-1G', 'large', '9T']) t.throws(() => plan({ disk }), /such as 8G/);
  t.throws(() => plan({ disk: '1G' }), /needs 1152M to start, and 2074M to run containers/);
  t.match(plan({ disk: '1.5G' }).notices[1], /too little room for containers/);
});
