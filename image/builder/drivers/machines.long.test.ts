/**
 * Resolves the devices of real machines against Debian's current kernels. With TRIVET_REWRITE=1, also writes
 * the tables of docs/hardware.md and machines.md.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { openCache } from '../../base/cache/cache.ts';
import type { BuildContext } from '../context.ts';
import { provideInputs } from '../packages/inputs.ts';
import { type ImagePlan, planImage } from '../plan/plan.ts';
import { readRecipe } from '../recipe/parse.ts';
import { selectModuleNames } from '../root/module-list.ts';
import { driversOfPlan, type ImageDrivers, type Verdict } from './check/check-device.ts';
import { provideDrivers } from './root-drivers.ts';
import { checkMachine, type Profile, profiles, withTables } from './testing/machines.ts';

t.setTimeout(1_800_000);

const faultsOf = (verdicts: readonly Verdict[]): readonly string[] => [
  ...new Set(
    verdicts.flatMap((one) =>
      one.state === 'unknown' ? one.device : [...one.missingModules, ...one.missingFirmware],
    ),
  ),
];

await t.test('every machine has its drivers and firmware, as the manual says', async (t) => {
  const results = new Map<Profile, readonly Verdict[]>();
  for (const profile of profiles) {
    const verdicts = await checkMachine(profile, driversOfPlan);
    results.set(profile, verdicts);
    t.strictSame(faultsOf(verdicts), [], profile.name);
    t.ok(
      verdicts.some(({ purpose }) => purpose === 'network'),
      `${profile.name} has a network card`,
    );
  }
  for (const name of ['../../../docs/hardware.md', 'machines.md']) {
    const file = new URL(name, import.meta.url);
    const page = withTables(readFileSync(file, 'utf8'), results);
    if (process.env.TRIVET_REWRITE === '1') writeFileSync(file, page);
    t.equal(readFileSync(file, 'utf8'), page, `${name} is current`);
  }
});

const [rootList, initrdList] = ['modules.txt', 'initrd/modules.txt'].map(
  (name) => spawnSync('git', ['show', `4475c1f:image/root/${name}`], { encoding: 'utf8' }).stdout,
);

await t.test(
  'the lists of version 0.3.0 fail',
  { skip: !rootList && 'this clone lacks the commit 4475c1f' },
  async (t) => {
    const released = async (plan: ImagePlan): Promise<ImageDrivers> => {
      const { names, stages } = selectModuleNames(plan, rootList!, initrdList!, []);
      return {
        root: names,
        disk: [...stages.always, ...stages.disks],
        watchdog: stages.watchdog,
        packages: [],
      };
    };
    const faults = new Map<string, readonly string[]>();
    for (const profile of profiles)
      faults.set(profile.name, faultsOf(await checkMachine({ ...profile, backports: undefined }, released)));
    for (const [name, missing] of faults) t.comment(`${name}: ${missing.join(' ') || 'nothing is missing'}`);
    for (const [name, missing] of [
      ['Raspberry Pi 4 B', 'cpufreq_dt'],
      ['Raspberry Pi 5, D0', 'cpufreq_dt'],
      ['Raspberry Pi CM4 on its IO board', 'phy_generic'],
      ['Beelink EQ13 (Alder Lake-N)', 'i2c_i801'],
      ['Intel NUC 8', 'rtsx_pci_sdmmc'],
      ['Dell PowerEdge R710', 'firmware-bnx2'],
      ['Compulab fitlet3', 'dwmac_intel'],
      ['Mini PC with Motorcomm YT6801', 'PCI 1f0a:6801'],
      ['Azure D2s v6', 'pci_hyperv'],
    ] as const)
      t.ok(faults.get(name)?.includes(missing), `${name} lacks ${missing}`);
  },
);

await t.test('trivet recipe check-devices names the lines with which the recipe passes', async (t) => {
  const directory = t.testdir({
    // A YT6801, a Fibre Channel adapter, graphics, and a USB network adapter
    'devices.txt':
      '01:00.0 0200: 1f0a:6801\n02:00.0 0c04: 1077:2532\n00:02.0 0300: 8086:46d1\nBus 002 Device 002: ID 0bda:8153\n',
  });
  const check = (lines: string) => {
    writeFileSync(`${directory}/pc.yaml`, `extends: usb-x86_64\n${lines}`);
    const words = ['recipe', 'check-devices', `${directory}/pc.yaml`, `${directory}/devices.txt`];
    return spawnSync(process.execPath, [`${import.meta.dirname}/../../main.ts`, ...words], {
      encoding: 'utf8',
    });
  };
  const { status, stdout, stderr } = check('');
  t.comment(stdout + stderr);
  t.equal(status, 1);
  const advice = stdout.split('Add to the recipe:')[1]?.trim() ?? '';
  t.equal(advice, 'kernel: { backports: true, modules: [qla2xxx] }');
  t.equal(check(advice).status, 0);
});

await t.test('a named driver keeps its firmware, also if the slot has room for no other', async (t) => {
  const directory = t.testdir({ 'pc.yaml': 'extends: usb-x86_64\nkernel: { modules: [bnx2] }\n' });
  const plan = planImage(await readRecipe(`${directory}/pc.yaml`), '1');
  const options = { plan, cache: openCache(), offline: false, lockFile: null, warn: () => {} };
  const inputs = await provideInputs(options);
  const tools = { tree: inputs.toolTree, sourceDateEpoch: plan.sourceDateEpoch };
  const drivers = await provideDrivers({ ...options, ...inputs, tools } as unknown as BuildContext);
  const root = { dataBytes: 2 * plan.slotBytes };
  const { firmware, lackingDrivers } = await drivers.fitRoot(async (kept) => ({ ...kept, root }));
  t.ok(lackingDrivers.includes('dwmac_intel'), 'a machine that uses another card refuses the update');
  t.match(Object.keys(firmware).join(), 'firmware/bnx2/');
  t.match(Object.keys(firmware).join(), 'firmware/rtl_nic/', 'so does a driver that every image has');
});
