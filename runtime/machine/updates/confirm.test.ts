import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { decodeEnvironment, encodeEnvironment } from './boot-environment.ts';
import { readBootState } from './boot-state.ts';
import { confirmUpdate } from './confirm.ts';
import type { Device, ImageFacts } from './device.ts';
import { type ContainerCheck, decideHealth, type HealthBefore, type HealthLook } from './health.ts';
import { noteBefore } from './notes.ts';
import { makeDevice } from './testing/update.ts';

const running = { uptimeSeconds: 60, state: 'member', seesLeader: true, votersOnline: 3, voters: 3 } as const;
const before: HealthBefore = { wasMember: true, networkDevices: 1 };
const noEngine: ContainerCheck = { kind: 'failed', problem: 'crun is missing' };

function lookOf(agent: Partial<NonNullable<HealthLook['agent']>> | null, networkDevices = 1): HealthLook {
  return { agent: agent === null ? null : { ...running, ...agent }, networkDevices };
}

t.test('decideHealth blames a version only for problems that it can cause', async (t) => {
  const cut = { seesLeader: false, votersOnline: 1 };
  const blank = { state: 'blank', seesLeader: false, votersOnline: 0, voters: 0 } as const;
  const cases: readonly (readonly [string, HealthLook, HealthBefore | null, string])[] = [
    ['a member that sees its leader', lookOf({}), before, 'healthy'],
    ['a member without notes from before the update', lookOf({}), null, 'healthy'],
    ['no agent', lookOf(null), before, 'unhealthy'],
    ['an agent that was just started', lookOf({ uptimeSeconds: 14 }), before, 'unhealthy'],
    ['a cut network', lookOf(cut), before, 'notToBlame'],
    [
      'only two of five voters are reachable',
      lookOf({ seesLeader: false, votersOnline: 2, voters: 5 }),
      before,
      'notToBlame',
    ],
    [
      'a quorum is reachable, but there is no leader',
      lookOf({ seesLeader: false, votersOnline: 2 }),
      before,
      'unhealthy',
    ],
    ['no network device any more', lookOf(cut, 0), before, 'unhealthy'],
    ['no network device, as before', lookOf(cut, 0), { wasMember: true, networkDevices: 0 }, 'notToBlame'],
    ['a former member that is blank now', lookOf(blank), before, 'unhealthy'],
    ['a machine that was blank before', lookOf(blank), { ...before, wasMember: false }, 'healthy'],
    ['an image without a cluster', lookOf({ ...blank, state: 'waiting' }), null, 'healthy'],
  ];
  for (const [what, look, was, kind] of cases) t.equal(decideHealth(look, was).kind, kind, what);
});

interface Scenario {
  readonly looks: readonly HealthLook[];
  readonly bootChain?: ImageFacts['bootChain'];
  /** File name of the kernel image in the running slot. */
  readonly entry?: string;
  /** The addons that worked before the update. */
  readonly addons?: readonly string[] | undefined;
  /** If set, the machine ran containers before the update. */
  readonly containers?: (seconds: number) => ContainerCheck;
  readonly healthSeconds?: number;
}

/**
 * Runs confirmUpdate on a simulated machine. `looks` lists the machine's health for each second. The last
 * entry is repeated.
 */
async function confirmScenario(
  t: Test,
  {
    looks,
    addons,
    containers,
    healthSeconds = 60,
    bootChain = 'systemd-boot',
    entry = 'trivet-b+2-1.efi',
  }: Scenario,
) {
  const { device: made, directory, remounts } = makeDevice({ slot: 'b', version: '2.0', bootChain });
  const device = { ...made, image: { ...made.image, health: { seconds: healthSeconds } } };
  t.teardown(() => rmSync(directory, { recursive: true }));
  const linux = path.join(device.paths.bootPartition, 'EFI/Linux');
  if (bootChain === 'systemd-boot') renameSync(path.join(linux, 'trivet-b.efi'), path.join(linux, entry));
  else writeSlots(device, { good: 'a', trial: 'b', id: '7' });
  noteBefore(device.paths, { ...before, addons, ranContainers: containers !== undefined });
  let seconds = 0;
  const said: string[] = [];
  const confirm = () =>
    confirmUpdate(device, {
      look: async () => looks[Math.min(seconds, looks.length - 1)]!,
      probeContacts: async () => ({}),
      selfContained: ['ingress'],
      checkContainers: async () => containers?.(seconds) ?? noEngine,
      now: () => seconds,
      pause: async () => {
        seconds += 1;
      },
      tell: (sentence) => said.push(sentence),
    });
  const run = confirm();
  return {
    device,
    remounts,
    said,
    run,
    again: confirm,
    names: () => readdirSync(linux),
    seconds: () => seconds,
  };
}

function writeSlots(device: Device, values: Record<string, string>): void {
  writeFileSync(path.join(device.paths.bootPartition, 'trivet/slots.env'), encodeEnvironment(values));
}

t.test('confirmUpdate finishes a confirmation that a power cut interrupted', async (t) => {
  const scenario = await confirmScenario(t, { looks: [lookOf({})] });
  const linux = path.join(scenario.device.paths.bootPartition, 'EFI/Linux');
  const counted = readFileSync(path.join(linux, 'trivet-b+2-1.efi'));
  // A copy without its first sector is not a kernel image yet, so the version is still on trial.
  writeFileSync(path.join(linux, 'trivet-b.efi'), Buffer.from(counted).fill(0, 0, 512));
  t.equal(readBootState(scenario.device).running.state, 'trial');
  t.equal(await scenario.run, true);
  t.same(scenario.names(), ['trivet-b.efi']);
  t.ok(readFileSync(path.join(linux, 'trivet-b.efi')).equals(counted), 'the copy has the whole kernel image');
  t.equal(readBootState(scenario.device).running.state, 'good');
});

t.test('confirmUpdate removes leftover files of a version that is good', async (t) => {
  const scenario = await confirmScenario(t, { looks: [lookOf({})] });
  const linux = path.join(scenario.device.paths.bootPartition, 'EFI/Linux');
  await scenario.run;
  writeFileSync(path.join(linux, 'trivet-b+2-1.efi'), readFileSync(path.join(linux, 'trivet-b.efi')));
  t.equal(await scenario.again(), false, 'confirmUpdate returns false for a version that is already good');
  t.same(scenario.names(), ['trivet-b.efi']);
});

t.test('confirmUpdate marks a version good as soon as it is healthy', async (t) => {
  const scenario = await confirmScenario(t, {
    looks: [lookOf(null), lookOf({ uptimeSeconds: 3 }), lookOf({})],
  });
  t.equal(await scenario.run, true);
  t.same(scenario.names(), ['trivet-b.efi']);
  t.equal(scenario.seconds(), 2);
  t.same(scenario.remounts, ['rw', 'ro']);
  t.match(scenario.said.at(-1), /Version 2\.0 is good/);
});

t.test('confirmUpdate marks a version good in its last try', async (t) => {
  const scenario = await confirmScenario(t, { looks: [lookOf({})], entry: 'trivet-b+0-3.efi' });
  t.equal(await scenario.run, true);
  t.same(scenario.names(), ['trivet-b.efi']);
});

t.test('confirmUpdate records the good slot for u-boot', async (t) => {
  const scenario = await confirmScenario(t, { looks: [lookOf({})], bootChain: 'u-boot' });
  t.equal(await scenario.run, true);
  const file = path.join(scenario.device.paths.bootPartition, 'trivet/slots.env');
  t.same(decodeEnvironment(readFileSync(file)), { good: 'b', trial: '', id: '' });
});

t.test('confirmUpdate fails after the time limit, and says why', async (t) => {
  // The agent runs for ten seconds and is then killed, again and again.
  const looks = Array.from({ length: 200 }, (_, second) => lookOf({ uptimeSeconds: second % 10 }));
  const scenario = await confirmScenario(t, { looks });
  await t.rejects(scenario.run, {
    code: 'unhealthy',
    message: /within 60 s: the agent has not run for 15 s/,
  });
  t.equal(scenario.seconds(), 60);
  t.same(scenario.names(), ['trivet-b+2-1.efi'], 'the trial is not confirmed');
  t.same(scenario.remounts, []);
});

t.test(
  'confirmUpdate waits for the network, and does not blame the version if the network is missing',
  async (t) => {
    const scenario = await confirmScenario(t, { looks: [lookOf({ seesLeader: false, votersOnline: 1 })] });
    t.equal(await scenario.run, true);
    t.equal(scenario.seconds(), 60);
    t.match(scenario.said.at(-1), /the network or the other machines are down/);
  },
);

t.test('confirmUpdate does nothing for a version that is not on trial', async (t) => {
  const scenario = await confirmScenario(t, { looks: [lookOf(null)], entry: 'trivet-b.efi' });
  t.equal(await scenario.run, false);
  t.same(scenario.said, []);
});

t.test('if the boot partition is missing, confirmUpdate fails only during a trial', async (t) => {
  const { device, directory } = makeDevice({ slot: 'b', version: '2.0' });
  t.teardown(() => rmSync(directory, { recursive: true }));
  rmSync(device.paths.bootPartition, { recursive: true });
  const options = {
    look: async () => lookOf({}),
    probeContacts: async () => ({}),
    selfContained: ['ingress'],
    checkContainers: async () => noEngine,
    now: () => 0,
    pause: async () => {},
    tell: () => {},
  };
  t.equal(await confirmUpdate(device, options), false);
  writeFileSync(path.join(device.paths.efiVariables, 'LoaderBootCountPath-4a67b082'), '');
  await t.rejects(confirmUpdate(device, options), {
    code: 'device',
    message: /boot partition cannot be read/,
  });
});

t.test('a machine that ran containers passes its trial only if it starts one', async (t) => {
  const confirmWith = async (containers: (seconds: number) => ContainerCheck) =>
    (await confirmScenario(t, { looks: [lookOf({})], containers })).run;
  await t.rejects(
    confirmWith(() => noEngine),
    /cannot start a container.*crun is missing/,
  );
  t.equal(await confirmWith((seconds) => (seconds < 100 ? noEngine : { kind: 'started' })), true);
  t.equal(await confirmWith(() => ({ kind: 'off' })), true);
});

t.test('a slow machine can start its container in the time that the recipe allows', async (t) => {
  const containers = (seconds: number): ContainerCheck => (seconds < 900 ? noEngine : { kind: 'started' });
  t.ok(await (await confirmScenario(t, { looks: [lookOf({})], containers, healthSeconds: 1200 })).run);
});

t.test('confirmUpdate requires the addons that worked before, and no others', async (t) => {
  const run = async (addons: Scenario['addons'], ...agents: Parameters<typeof lookOf>[0][]) =>
    await (await confirmScenario(t, { addons, looks: agents.map((agent) => lookOf(agent)) })).run;
  const ingress = (state: 'working' | 'waiting' | 'failing') => ({ addons: { ingress: state } });
  await t.rejects(run(['ingress'], ingress('working'), ingress('failing')), /"ingress" keeps failing/);
  await t.rejects(run(['ingress'], ingress('waiting')), /"ingress" does not start/);
  t.ok(await run(['ingress'], ingress('failing'), ingress('waiting'), ingress('working')), 'it starts late');
  t.ok(await run(['backup'], ingress('failing')), 'one was broken before, and the other is disabled now');
  t.ok(await run(undefined, ingress('failing')), 'the previous version has recorded nothing');
  t.ok(await run(['fleet'], { addons: { fleet: 'waiting' } }), 'it waits for its uplink');
  t.ok(await run(['ingress'], { ...ingress('waiting'), seesLeader: false, votersOnline: 1 }), 'no quorum');
});

t.test('confirmUpdate makes a second attempt if the boot partition turns read-only', async (t) => {
  const { device, run, names } = await confirmScenario(t, {
    looks: [...Array(20).fill(lookOf(null)), lookOf({})],
  });
  let attempts = 0;
  t.capture(device.actions, 'remountBootPartition', (mode) => {
    if (mode === 'rw' && ++attempts === 1) throw Object.assign(new Error('read-only'), { code: 'EROFS' });
  });
  t.equal(await run, true);
  t.equal(attempts, 2);
  t.strictSame(names(), ['trivet-b.efi']);
});

t.test('confirmUpdate succeeds if the first attempt fails after its last write', async (t) => {
  const { device, run, names } = await confirmScenario(t, {
    looks: [...Array(20).fill(lookOf(null)), lookOf({})],
  });
  let attempts = 0;
  t.capture(device.actions, 'remountBootPartition', (mode) => {
    if (mode === 'ro' && ++attempts === 1) throw Object.assign(new Error('i/o error'), { code: 'EIO' });
  });
  t.equal(await run, true);
  t.strictSame(names(), ['trivet-b.efi']);
});
