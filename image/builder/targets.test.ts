import t from 'tap';
import { architectureNames, architectureOf } from '../base/architecture.ts';
import { volumeLabelOf } from './boot/volume-label.ts';
import { readModuleList } from './root/module-list.ts';
import { targetNames, targetOf } from './targets.ts';

t.test('every target adds kernel modules to the common ones, for each of its architectures', async (t) => {
  const foreign = { target: { name: 'none' as 'cloud' }, architecture: { name: 'none' as 'arm64' } };
  const common = await readModuleList(foreign, []);
  for (const target of targetNames.map(targetOf)) {
    t.ok(target.architectures.length > 0, target.name);
    for (const name of target.architectures) {
      const { names } = await readModuleList({ target, architecture: architectureOf(name) }, []);
      t.ok(names.length > common.names.length, `${target.name}/${name}`);
    }
  }
});

t.test('every architecture has a target, and every target has tty0 and a serial console', async (t) => {
  for (const name of architectureNames) {
    const architecture = architectureOf(name);
    // A package leaves the consoles to its host.
    const targets = targetNames
      .filter((one) => one !== 'linux')
      .map(targetOf)
      .filter((target) => target.architectures.includes(name));
    t.ok(targets.length > 0, name);
    for (const target of targets) {
      const consoles = target.consoles(architecture).map((one) => one.split(',')[0]);
      t.ok(consoles.includes('tty0'), `${target.name}/${name}`);
      const serial = target.name === 'raspberry-pi-5' ? 'ttyAMA10' : architecture.console;
      t.ok(consoles.includes(serial), `${target.name}/${name}: ${serial}`);
    }
  }
});

t.test('the last console is a serial port in clouds, and the screen on other computers', async (t) => {
  t.equal(targetOf('cloud').consoles(architectureOf('x86_64')).at(-1), 'ttyS0');
  t.same(
    targetOf('cloud').consoles(architectureOf('arm64')),
    ['tty0', 'ttyS0', 'ttyAMA0'],
    'the list includes ttyS0, the console of EC2 machines',
  );
  t.equal(targetOf('generic').consoles(architectureOf('x86_64')).at(-1), 'tty0');
});

t.test('each boot chain has its own type or label of boot partition', async (t) => {
  // Programs that read an image recognise the boot chain by these.
  const types = new Map(
    targetNames
      .map(targetOf)
      .map((one) => [one.bootPartitionType + volumeLabelOf(one.bootChain), one.bootChain]),
  );
  t.equal(types.size, 3);
  t.same([...new Set(types.values())].sort(), ['pi-firmware', 'systemd-boot', 'u-boot']);
});
