import t from 'tap';
import { cannotCreate, Namespaces } from '../native/testing/namespaces.ts';
import { CardMachine } from './testing/card-machine.ts';

const intel = { id: 'intel', driver: 'igc', place: 2 };
const realtek = { id: 'realtek', driver: 'r8169', place: 3 };
const novel = { id: 'novel', driver: 'dwmac_intel', place: 1 };
const adapter = { id: 'adapter', driver: 'r8152', place: '1-1' };
const phone = { id: 'phone', driver: 'rndis_host', place: '1-2' };
const settings = 'run/systemd/network/05-machine-1.network';
const fixedAddress = 'Name=eth0\nAddress=192.0.2.11/24';

t.test('cards keep their names in any order, and beside added and missing cards', async (t) => {
  const machine = new CardMachine(t.testdir());
  t.equal(machine.powerOn([realtek, intel]).run(), 'eth0=intel eth1=realtek');
  t.equal(machine.powerOn([adapter, realtek, intel]).run(), 'eth0=intel eth1=realtek eth2=adapter');
  t.equal(machine.powerOn([phone, realtek]).run(), 'eth1=realtek eth3=phone');
  t.equal(machine.plug({ ...adapter, place: '1-4' }).run(), 'eth1=realtek eth2=adapter eth3=phone');
});

t.test('an updated machine keeps its order, and a card with a new driver comes last', async (t) => {
  const machine = new CardMachine(t.testdir());
  const names = 'eth0=adapter eth1=realtek eth2=intel eth3=novel';
  t.equal(machine.powerOn([novel, adapter, realtek, intel], false).run(), names);
  t.equal(machine.powerOn([intel, novel, realtek, adapter], false).run(), names);
});

t.test('a replaced card and another machine get the old names', async (t) => {
  const machine = new CardMachine(t.testdir());
  t.equal(machine.powerOn([novel, intel, realtek]).run(), 'eth0=intel eth1=realtek eth2=novel');
  t.equal(machine.powerOn([{ ...novel, id: 'spare' }, intel]).run(), 'eth0=intel eth2=spare');
  t.equal(machine.powerOn([{ ...realtek, id: 'moved' }]).run(), 'eth0=moved', 'although eth1 had this place');
  t.equal(machine.powerOn([phone, adapter]).run(), 'eth0=adapter eth3=phone');
});

t.test('a damaged record is replaced', async (t) => {
  const machine = new CardMachine(t.testdir());
  machine.write('var/lib/trivet-cards/names', 'saved ../x intel a b\nsaved eth\0\0');
  t.equal(machine.powerOn([realtek, intel]).run(), 'eth0=intel eth1=realtek');
});

t.test('a fixed address without a gateway goes to the only card with a cable, once', async (t) => {
  const machine = new CardMachine(t.testdir());
  const cabled = [intel, { ...realtek, hasCable: true }, { ...phone, hasCable: true }];
  machine.write(settings, fixedAddress);
  t.equal(machine.powerOn([intel, realtek]).run(), 'eth0=intel eth1=realtek', 'in the factory');
  t.equal(machine.powerOn(cabled).run(), 'eth0=realtek eth1=intel eth2=phone');
  t.equal(machine.powerOn([{ ...intel, hasCable: true }, realtek]).run(), 'eth0=realtek eth1=intel');
  for (const isNew of [true, false]) {
    const other = new CardMachine(`${machine.root}/${isNew}`);
    other.write(settings, fixedAddress);
    if (isNew) other.write('usr/lib/systemd/network/10-recipe-1.network', 'Name=eth1');
    t.match(
      other.powerOn(cabled, isNew).run(),
      /^eth0=intel/,
      isNew ? 'eth1 has settings' : 'after an update',
    );
  }
});

t.test(
  'with two cables, the card on which the gateway answers becomes eth0',
  { skip: cannotCreate },
  async (t) => {
    await using network = await Namespaces.create();
    await network.ip('netns add site');
    for (const index of [0, 1])
      await network.ip(`link add eth${index} type veth peer name port${index} netns site`);
    await network.ip('-n site address add 192.0.2.1/24 dev port1');
    await network.ip('-n site link set port1 up');
    const machine = new CardMachine(t.testdir(), 'ip');
    machine.write(settings, `${fixedAddress}\nGateway=192.0.2.1`);
    machine.powerOn([intel, realtek].map((card) => ({ ...card, hasCable: true })));
    t.has(await network.run(machine.command, { environment: { TRIVET_CARDS_SECONDS: '0' } }), {
      status: 0,
      stderr: '',
    });
    t.equal(machine.names(), 'eth0=realtek eth1=intel');
  },
);
