/**
 * Tests machines that start from SD cards written in a factory. Nobody can log in to these machines. The
 * tests cover strangers on the link, the loss of the leader, new addresses, wrong clocks, and copied and
 * stolen disks. An operator on the host sends requests through a router. The machines boot without firmware,
 * which is faster.
 */
import { execFileSync } from 'node:child_process';
import { createPrivateKey } from 'node:crypto';
import { constants, copyFileSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import {
  askInfo,
  askStatus,
  findLeader,
  putKey,
  readStatus,
  waitForHa,
} from '../../image/local/qemu/lab/observe.ts';
import { withDataPartition } from '../../image/local/qemu/lab/testing/search-disk.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../image/local/qemu/machine/image.ts';
import type { Machine, PowerOnOptions } from '../../image/local/qemu/machine/machine.ts';
import { PortScan, range } from '../../image/local/qemu/switch/testing/port-scan.ts';
import type { ClusterStatus } from '../../runtime/admin/protocol.ts';
import { readAuthority } from '../../runtime/cluster/members/roster.ts';
import { StateView } from '../../runtime/datastore/state-machine/reading.ts';
import { openForReading } from '../../runtime/datastore/state-machine/tables.ts';
import { trivet } from '../trivet-command.ts';
import { checkApiFromHost } from './testing/check-api.ts';
import {
  buildVariant,
  calm,
  formingLimitSeconds,
  readKey,
  recipe,
  repairLimitSeconds,
  returnLimitSeconds,
  stageLab,
  waitForConsole,
} from './testing/stage.ts';
import { writeUntilPowerCut } from './testing/write-until-power-cut.ts';

t.setTimeout(9_000_000);

/**
 * Each machine can have one of two network cards, which are in different subnets. Each entry has the first
 * five bytes of the MAC address, and the subnet. The last byte of the MAC address is the machine's number.
 * The router forwards requests to the addresses of the first network cards.
 */
const networkCards = { first: ['52:54:00:00:00', '10.77.0'], second: ['52:54:00:00:77', '10.78.0'] } as const;
const interfaces = Object.values(networkCards).flatMap(([mac, subnet]) =>
  [1, 2, 3, 4, 5, 6].map(
    (number) => `    - { mac: "${mac}:0${number}", dhcp: false, addresses: [${subnet}.${10 + number}/16] }`,
  ),
);
const network = ['network:', '  interfaces:', ...interfaces].join('\n');
// As in a factory, the image names no cluster. Each SD card has a bundle, which is a file with the device's
// own configuration, including its cluster. Containers are switched off, because they would only cost time.
const image = openImage(
  await buildVariant(t, [
    [/^cluster:\n(?: .*\n)+/m, ''],
    [/^target: cloud$/m, `target: cloud\nnode: { containers: off }\n${network}`],
  ]),
);
const lab = stageLab(t, image, { ...calm, direct: true });
const router = await lab.addGateway(3);

/**
 * Makes a batch of devices, as in a factory.
 * @returns the paths of the devices' bundles, in the order of the devices' names.
 */
async function makeBatch(name: string, count: number): Promise<readonly string[]> {
  const directory = path.join(lab.directory, name);
  const words = ['--count', String(count), '--out', directory, '--prefix', name, '--key', `${directory}.key`];
  await trivet(['factory', 'batch', recipe, '--development', ...words]);
  const devices = JSON.parse(readFileSync(path.join(directory, 'devices.json'), 'utf8')) as Devices;
  return devices.devices.map(({ id }) => path.join(directory, 'bundles', id, 'trivet.yaml'));
}

interface Devices {
  readonly devices: readonly { readonly id: string; readonly name: string }[];
}

/** Adds a machine with an SD card that has the image and this bundle. */
function addMachineWithCard(bundle: string): Promise<Machine> {
  const card = path.join(lab.directory, `${path.basename(path.dirname(bundle))}-${lab.machines.length}.raw`);
  copyFileSync(image.file, card, constants.COPYFILE_FICLONE);
  execFileSync('mcopy', ['-o', '-i', `${card}@@1M`, bundle, '::trivet.yaml'], {
    env: { ...process.env, MTOOLS_SKIP_CHECK: '1' },
  });
  return lab.addMachine({ image: { ...image, file: card } });
}

const [bundle1 = '', bundle2 = '', bundle3 = ''] = await makeBatch('pos', 3);
const [foreignBundle = ''] = await makeBatch('other', 1);
const machines = [
  await addMachineWithCard(bundle1),
  await addMachineWithCard(bundle2),
  await addMachineWithCard(bundle3),
];
await Promise.all(machines.map((machine) => machine.powerOn()));
const [first, second, third] = machines as [Machine, Machine, Machine];

/** The number of acknowledged writes at which the power is cut. Other writes are still in progress then. */
const writesBeforeCut = 60;

/** Options for a power-on with the machine's second network card, which gives the machine a new address. */
function withSecondNetworkCard(number: number): PowerOnOptions {
  return { macAddress: `${networkCards.second[0]}:0${number}` };
}

/** Returns the members' addresses without their ports. */
function hostsOf(status: ClusterStatus): string[] {
  return status.nodes.map(({ address }) => address.slice(0, address.lastIndexOf(':')));
}

/** Whether this is the address of a machine with its first network card. */
function isOld(address: string): boolean {
  return address.startsWith(networkCards.first[1]);
}

/**
 * Waits until the status has new addresses for these nodes. A new address is in the subnet of the second
 * network cards, or it is a link-local IPv6 address.
 */
async function untilMoved(ids: readonly string[]): Promise<void> {
  let last: ClusterStatus | null = null;
  const report = (): string => JSON.stringify(last);
  await waitUntil(
    { what: 'the status has the new addresses', limitSeconds: repairLimitSeconds, report },
    async () => {
      last = await askStatus(first);
      const moved = last?.nodes.filter(({ id, address }) => ids.includes(id) && !isOld(address));
      return moved?.length === ids.length ? true : null;
    },
  );
}

async function identities(): Promise<string[]> {
  return await Promise.all(machines.map(async (machine) => (await askInfo(machine)).id));
}

/** Waits until the machine's own agent reports this state. */
async function untilState(machine: Machine, state: string): Promise<ClusterStatus> {
  const report = (): string => machine.report();
  return await waitUntil(
    { what: `${machine.name} is ${state}`, limitSeconds: returnLimitSeconds, report },
    async () => {
      const status = await askStatus(machine);
      return status?.self.state === state ? status : null;
    },
  );
}

await t.test('three machines with cards of one batch form a highly available cluster', async (t) => {
  const status = await waitForHa(machines, { limitSeconds: formingLimitSeconds });
  t.same(
    status.nodes.map(({ name }) => name).sort(),
    ['pos-0001', 'pos-0002', 'pos-0003'],
    'each machine has the name on its card',
  );
});

await t.test(
  'the cluster refuses a used card and a card of another batch, and their machines report the reason',
  async (t) => {
    const [again, foreign] = [await addMachineWithCard(bundle1), await addMachineWithCard(foreignBundle)];
    await Promise.all([again.powerOn(), foreign.powerOn()]);
    await waitForConsole(again, /trivet: .*was used by pos-0001/, returnLimitSeconds);
    t.pass('the refused machine names the machine that used the same card before');
    await waitForConsole(foreign, /trivet: .*[Vv]oucher/, returnLimitSeconds);
    for (const machine of [again, foreign]) {
      t.equal((await untilState(machine, 'blank')).clusterId, null);
      await machine.cutPower();
    }
    t.equal((await readStatus(first)).nodes.length, 3);
  },
);

await t.test('kubectl on the host gets answers from each machine', (t) =>
  checkApiFromHost(t as Test, lab, router),
);

await t.test('a port scan finds only the ports for peers, the API, metrics and multicast DNS', async (t) => {
  const status = await waitForHa(machines, { limitSeconds: formingLimitSeconds });
  await putKey(first, 'story/first', 'kept');
  const [address = '', ...others] = hostsOf(status);
  const scan = await PortScan.open(await lab.virtualSwitch.addPort('stranger'), address, others);
  t.teardown(() => scan.close());
  t.same(await scan.tcp(), [6443, 7443, 10250]);
  const known = [1900, 4500, 5353, 5355, 6081, 6443, 7443, 8472, 10250, 51820];
  t.same(await scan.udp([...range(1, 1024), ...known]), [5353], 'only the UDP port of multicast DNS is open');
  await waitForHa(machines, { limitSeconds: repairLimitSeconds });
});

await t.test(
  'the cluster continues when the leader loses power, and the leader returns with a new address and a wrong clock',
  async (t) => {
    const before = await waitForHa(machines, { limitSeconds: repairLimitSeconds });
    const ids = await identities();
    const leader = await findLeader(machines, before);
    await leader.cutPower();
    const survivors = machines.filter((machine) => machine !== leader) as [Machine, Machine];
    await waitUntil({ what: 'a survivor accepts a write', limitSeconds: repairLimitSeconds }, () =>
      putKey(survivors[0], 'story/while-away', 'written by the survivors'),
    );
    t.equal(await readKey(survivors[1], 'story/first'), 'kept');
    t.ok(before.nodes.every(({ address }) => isOld(address)));
    await leader.powerOn({
      ...withSecondNetworkCard(machines.indexOf(leader) + 1),
      clock: '1970-01-01T00:00:10',
    });
    await waitForHa(machines, { limitSeconds: returnLimitSeconds });
    t.same(await identities(), ids, 'the identities are unchanged');
    await untilMoved([ids[machines.indexOf(leader)] ?? '']);
    t.equal(
      await readKey(leader, 'story/while-away'),
      'written by the survivors',
      'the old leader has received the write that it missed',
    );
  },
);

await t.test(
  'the cluster keeps every write when all machines lose power and return with new addresses and wrong clocks',
  async (t) => {
    const ids = await identities();
    const acknowledged = await writeUntilPowerCut(machines, writesBeforeCut);
    t.ok(acknowledged.length >= writesBeforeCut, `${acknowledged.length} writes were acknowledged`);
    const clocks = ['1970-01-01T00:00:10', '2099-06-01T00:00:00', undefined];
    await Promise.all(
      machines.map((machine, index) => {
        const clock = clocks[index];
        return machine.powerOn({
          ...withSecondNetworkCard(index + 1),
          ...(clock === undefined ? {} : { clock }),
        });
      }),
    );
    const after = await waitForHa(machines, { limitSeconds: formingLimitSeconds });
    t.same(await identities(), ids, 'the identities are unchanged');
    t.equal(after.nodes.length, 3);
    await untilMoved(ids);
    const missing: string[] = [];
    for (const key of acknowledged) {
      if ((await readKey(second, key)) !== `value of ${key}`) missing.push(key);
    }
    t.same(missing, [], 'no acknowledged write is missing');
    t.equal(await putKey(second, 'story/moved', 'yes').then(() => readKey(third, 'story/moved')), 'yes');
  },
);

await t.test(
  'the disk of the founding machine contains no secret; the cluster refuses a copy of this disk, and reports both machines',
  async (t) => {
    const founder = machines.find(({ console }) =>
      console.lines.some((line) => /starting the cluster/.test(line)),
    );
    const original = founder ?? first;
    const number = machines.indexOf(original) + 1;
    const { id, name } = await askInfo(original);
    await original.powerOff();
    t.same(
      lookForSecrets(original),
      ['certificate of the CA'],
      'no secret of the cluster is on the disk in clear text',
    );
    const copy = await lab.addMachine({ copyOfDisk: original.diskFile });
    await original.powerOn(withSecondNetworkCard(number));
    await waitForHa(machines, { limitSeconds: returnLimitSeconds });
    await copy.powerOn(withSecondNetworkCard(6));
    await waitForConsole(copy, /trivet: .*Another machine with this node's identity/, returnLimitSeconds);
    t.equal((await untilState(copy, 'copy')).self.id, id);
    const other = machines.find((machine) => machine !== original) as Machine;
    const status = await waitUntil(
      { what: 'the status warns of two machines with the same identity', limitSeconds: repairLimitSeconds },
      async () => {
        const seen = await askStatus(other);
        return seen?.warnings.some((warning) => warning.startsWith('Two machines have the identity'))
          ? seen
          : null;
      },
    );
    const place = '[0-9a-z.:%]+';
    t.match(
      status.warnings.find((warning) => warning.startsWith('Two machines')),
      new RegExp(`identity of ${name}: one at ${place}, and one at ${place}, which is refused`),
    );
    t.equal(status.highAvailability, true, 'the original machine is still a member');
    await copy.cutPower();
  },
);

/**
 * Searches the disk of a stopped machine for secrets that must not be there. As proof that the search works,
 * it must find the CA's certificate.
 */
function lookForSecrets(machine: Machine): string[] {
  return withDataPartition(machine.diskFile, (partition) => {
    const take = (name: string): string => {
      const target = path.join(lab.directory, path.basename(name));
      partition.copyFile(`/lib/trivet/${name}`, target);
      return target;
    };
    const sealingKey = Buffer.from(readFileSync(take('pki/sealing.key'), 'utf8').trim(), 'hex');
    const certificate = readFileSync(take('pki/ca.crt'), 'utf8').split('\n');
    take('state.db-wal');
    const state = openForReading(take('state.db'));
    const authority = readAuthority(new StateView(state), sealingKey);
    state.close();
    if (authority === null) throw new Error('the state has no CA');
    const { d = '' } = createPrivateKey(authority.privateKey).export({ format: 'jwk' });
    return partition.find({
      'certificate of the CA': Buffer.from(certificate[2] ?? ''),
      'key of the CA': Buffer.from(d, 'base64url'),
      'key of the CA in PEM': Buffer.from(authority.privateKey.split('\n')[2] ?? ''),
      'enrolment secret': Buffer.from('change-me-before-anything-real'),
    });
  });
}

await t.test('the cluster refuses the disk of a machine that was removed', async (t) => {
  const { id } = await askInfo(third);
  const answer = await first.request('node.remove', { node: id }, 90_000);
  t.match(answer, { id, done: true });
  await waitForConsole(third, /trivet: .*was removed from the cluster/, returnLimitSeconds);
  await third.cutPower();
  await third.powerOn(withSecondNetworkCard(3));
  const status = await untilState(third, 'removed');
  t.match(status.reason, /was removed from the cluster .*factory reset/);
  const left = await readStatus(first);
  t.equal(left.nodes.length, 2);
  t.notOk(left.nodes.some((node) => node.id === id));
  t.equal(await readKey(second, 'story/first'), 'kept');
});
