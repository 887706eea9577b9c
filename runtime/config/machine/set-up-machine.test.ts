import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { empty } from '../../testing/empty.ts';
import { configWarnings, explainConfig } from '../explain.ts';
import { type LoadedConfig, loadConfig } from '../load.ts';
import { wifiDropIn } from './network-files.ts';
import { setUpMachine } from './set-up-machine.ts';
import { type MachineState, machineStateFile } from './state-file.ts';

const good = `hostname: kitchen-1
network:
  interfaces: [{ name: eth0, dhcp: false, addresses: [192.0.2.11/24], gateway: 192.0.2.1 }]
  dns: [192.0.2.53]
`;

interface Machine {
  at(name: string): string;
  write(name: string, content: string | Uint8Array): void;
  read(name: string): string;
  setUp(): Promise<MachineState>;
  /** Loads the agent's configuration, and saves what the agent saves. */
  load(): LoadedConfig;
}

/** Makes the files that `trivet config machine` and the agent read on a device. */
function stage(t: Test, isMounted: () => boolean = () => true): Machine {
  const root = t.testdir({
    efi: { 'trivet.yaml': 'cluster: { name: edge, secret: 0123456789abcdef }\n' },
    etc: { 'machine-id': '0123456789abcdef0123456789abcdef\n' },
    proc: { sys: { kernel: { hostname: 'trivet-01234567\n' } } },
    usr: { lib: { 'os-release': 'ID=trivet\nIMAGE_ID=shop\n' } },
    data: { identity: {} },
  });
  const at = (name: string): string => path.join(root, name);
  const write = (name: string, content: string | Uint8Array): void => {
    mkdirSync(path.dirname(at(name)), { recursive: true });
    writeFileSync(at(name), content);
  };
  write('config.yaml', `dataDirectory: ${at('data')}\n`);
  const places = {
    file: at('efi/machine.yaml'),
    kept: at('data/machine.yaml'),
    isDataMounted: isMounted,
    root,
  };
  return {
    at,
    write,
    read: (name) => readFileSync(at(name), 'utf8'),
    setUp: () => setUpMachine(places, 1_000),
    load: () => {
      const loaded = loadConfig({
        image: at('config.yaml'),
        bootPartition: at('efi/trivet.yaml'),
        collected: path.join(root, path.dirname(machineStateFile), 'platform.json'),
        credentials: null,
      });
      for (const { file, text } of loaded.toKeep)
        if (text === null) rmSync(file, { force: true });
        else writeFileSync(file, text);
      return loaded;
    },
  };
}

const warningsOf = (loaded: LoadedConfig): string => configWarnings(explainConfig(loaded)).join('\n');

t.test(
  'setUpMachine writes the files for systemd, sets the host name, and the agent uses the host name as its node name',
  async (t) => {
    const machine = stage(t);
    machine.write('efi/machine.yaml', `${good}time: { servers: [time.example.net] }\n`);
    t.match(await machine.setUp(), { serves: 'now', problem: null, remarks: empty });
    t.match(
      machine.read('run/systemd/network/05-machine-1.network'),
      /Name=eth0\n[\s\S]*Address=192\.0\.2\.11\/24\nGateway=192\.0\.2\.1\n/,
    );
    t.equal(machine.read('run/systemd/resolved.conf.d/recipe.conf'), '[Resolve]\nDNS=192.0.2.53\n');
    t.equal(machine.read('run/systemd/timesyncd.conf.d/recipe.conf'), '[Time]\nNTP=time.example.net\n');
    t.equal(machine.read('proc/sys/kernel/hostname'), 'kitchen-1');
    t.equal(statSync(machine.at('run/systemd/network/05-machine-1.network')).mode & 0o777, 0o644);
    t.equal(statSync(machine.at(machineStateFile)).mode & 0o777, 0o600);
    const loaded = machine.load();
    t.equal(loaded.config.node.name, 'kitchen-1');
    t.equal(warningsOf(loaded), '');
    const name = explainConfig(loaded).values.find(({ path }) => path.join('.') === 'node.name');
    t.match(name, { origin: { source: 'machine', place: machine.at('efi/machine.yaml'), line: 1 } });
    machine.write('efi/trivet.yaml', 'node: { name: pos-1 }\n');
    t.equal(machine.load().config.node.name, 'pos-1', 'trivet.yaml overrides the name');
  },
);

t.test('setUpMachine uses the last valid version of a file with a fault, and names the fault', async (t) => {
  const machine = stage(t);
  machine.write('efi/machine.yaml', good);
  await machine.setUp();
  machine.load();
  for (const name of ['run/systemd', machineStateFile]) rmSync(machine.at(name), { recursive: true });
  machine.write('efi/machine.yaml', good.replace('192.0.2.11/24', '192.0.2.11'));
  t.match(await machine.setUp(), { serves: 'kept' });
  t.match(machine.read('run/systemd/network/05-machine-1.network'), 'Address=192.0.2.11/24\n');
  const loaded = machine.load();
  t.equal(loaded.config.node.name, 'kitchen-1');
  t.match(
    warningsOf(loaded),
    /^The file with the settings of this machine cannot be used, so its last valid version stays in force: .*machine\.yaml, line 3: network\.interfaces\[0\]\.addresses\[0\]: must be an address with a prefix length, such as 192\.0\.2\.11\/24$/,
  );
  t.equal(machine.read('data/machine.yaml'), good, 'the saved version stays');
});

t.test('setUpMachine keeps the settings of the image if there is no valid version', async (t) => {
  const machine = stage(t);
  const faults: readonly (readonly [string | Uint8Array, RegExp])[] = [
    ['hostname: [', /line 1: this is not YAML/],
    ['hostname: Küche\n', /line 1: hostname: must be lower-case/],
    [
      'adress: 192.0.2.11\n',
      /line 1: adress: there is no such field; known here: hostname, network, setUp, time, proxy/,
    ],
    ['network: { interfaces: [{ name: eth0, dhcp: false }] }\n', /has no address/],
    [Buffer.from('hostname: K\xfcche\n', 'latin1'), /line 1: this file is not UTF-8/],
  ];
  for (const [content, message] of faults) {
    machine.write('efi/machine.yaml', content);
    t.match(await machine.setUp(), { serves: 'nothing', hostName: null });
    t.match(warningsOf(machine.load()), message);
    t.notOk(existsSync(machine.at('run/systemd')), String(message));
  }
  t.equal(machine.read('proc/sys/kernel/hostname'), 'trivet-01234567\n');
});

t.test('setUpMachine waits for the data partition only if the file has a fault', async (t) => {
  let looks = 0;
  const machine = stage(t, () => ++looks > 2);
  machine.write('data/machine.yaml', good);
  machine.write('efi/machine.yaml', good);
  t.equal((await machine.setUp()).serves, 'now');
  t.equal(looks, 0);
  machine.write('efi/machine.yaml', 'hostname: [\n');
  t.equal((await machine.setUp()).serves, 'kept');
  t.equal(looks, 3);
});

t.test('setUpMachine finds a file with a name that Windows has changed, and reads UTF-16', async (t) => {
  const machine = stage(t);
  machine.write('efi/machine.yaml.txt', good);
  await machine.setUp();
  t.match(warningsOf(machine.load()), /found machine\.yaml\.txt: rename it to machine\.yaml/);
  machine.write('efi/machine.yaml', Buffer.concat([Buffer.from([0xff, 0xfe]), Buffer.from(good, 'utf16le')]));
  t.match(await machine.setUp(), { serves: 'now', hostName: { value: 'kitchen-1' } });
  t.match(warningsOf(machine.load()), /machine\.yaml\.txt in .* is not read/);
});

t.test('setUpMachine uses the last valid version if the boot partition is not mounted', async (t) => {
  const machine = stage(t);
  rmSync(machine.at('efi'), { recursive: true });
  mkdirSync(machine.at('efi'));
  t.match(await machine.setUp(), { serves: 'nothing', problem: null });
  t.notMatch(warningsOf(machine.load()), 'settings of this machine');
  machine.write('data/machine.yaml', good);
  t.equal((await machine.setUp()).serves, 'kept');
  machine.load();
  t.ok(existsSync(machine.at('data/machine.yaml')));
});

t.test(
  'the agent forgets the saved version if the file was removed, and reports a file that was not read',
  async (t) => {
    const machine = stage(t);
    machine.write('data/machine.yaml', good);
    t.equal(warningsOf(machine.load()), '');
    t.notOk(existsSync(machine.at('data/machine.yaml')));
    machine.write('efi/machine.yaml', good);
    t.match(warningsOf(machine.load()), /machine\.yaml was not read at the start/);
  },
);

t.test('a member keeps its node name if its host name changes', async (t) => {
  const machine = stage(t);
  machine.write('data/member.json', '{}');
  machine.write('data/identity/name', 'kitchen-1');
  machine.write('efi/machine.yaml', good);
  await machine.setUp();
  t.equal(machine.load().config.node.name, 'kitchen-1');
  machine.write('efi/machine.yaml', 'hostname: bar-{id}\n');
  t.match(await machine.setUp(), { hostName: { value: 'bar-01234567' } });
  t.equal(
    machine.load().config.node.name,
    undefined,
    'the configuration sets no name, so the node keeps its stored name',
  );
});

t.test('setUpMachine ignores and reports unknown fields, and Wi-Fi that the image lacks', async (t) => {
  const machine = stage(t);
  const wifi = 'network:\n  wifi: { country: DE, networks: [{ ssid: shop, password: "long enough" }] }\n';
  machine.write('efi/machine.yaml', `colour: red\n${wifi}`);
  await machine.setUp();
  const warnings = warningsOf(machine.load());
  t.match(warnings, /line 1: colour: there is no such field.*It is ignored, and the rest is used\./);
  t.match(warnings, /line 3: network\.wifi: the image shop has no driver and no program for Wi-Fi\./);
  t.equal(statSync(machine.at('run/trivet/wifi.conf')).mode & 0o777, 0o600);
  machine.write(wifiDropIn, '');
  machine.write('efi/machine.yaml', wifi);
  await machine.setUp();
  t.equal(warningsOf(machine.load()), '');
});

t.test('setUpMachine shows no password in its messages', async (t) => {
  const machine = stage(t);
  for (const text of [
    'network: { wifi: { networks: [{ ssid: shop, password: geheim }] } }',
    'network: { wifi: { networks: [{ ssid: shop, password: 12345 }] } }',
    'network: { wifi: { networks: { shop: geheim } } }',
    'network: { wifi: geheim }',
    'proxy: http://a:geheim@b',
    'proxy: { https: "a:geheim@b" }',
    'proxy: { https: { geheim: 12345 } }',
  ]) {
    machine.write('efi/machine.yaml', `${text}\n`);
    await machine.setUp();
    const warnings = warningsOf(machine.load());
    t.match(warnings, /machine\.yaml, line 1: (network|proxy)/);
    t.notMatch(warnings, /geheim|12345/, text);
  }
});
