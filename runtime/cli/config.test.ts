/**
 * Tests `trivet config` as it runs on a device. The program runs in namespaces, so the test controls the
 * firmware's data, /run and the network. The simulated metadata servers use the real addresses of the clouds.
 */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import t, { type Test } from 'tap';
import type { Dmi } from '../config/collect/cloud.ts';
import { type CloudName, cloudNames, clouds } from '../config/collect/clouds.ts';
import { findConfigDisk } from '../config/collect/config-disk.ts';
import { startMetadataServer } from '../config/collect/testing/metadata-server.ts';
import { commonMachine, simulatedClouds, writeDmi } from '../config/collect/testing/simulated-clouds.ts';
import { startWireServer } from '../config/collect/testing/wire-server.ts';
import { runtimeCommand } from '../testing/commands.ts';
import { mainFile } from '../testing/program.ts';
import { deviceConfigPaths } from './config.ts';

const mark = 'TRIVET_CONFIG_TEST_INSIDE';
const collectedFile = '/run/trivet/config/platform.json';
const unshare = ['unshare', '--net', '--mount'];
/** The variant of `unshare` for users other than root. Not every system allows it. */
const mapped = [...unshare, '--user', '--map-root-user'];
const metadataAddress = '169.254.169.254';
const wireAddress = '168.63.129.16';
const metadataEndpoint = { address: metadataAddress, port: 80 };
t.setTimeout(300_000);

const run = (...words: string[]) => runtimeCommand.run(words);

const addressOf = (cloud: CloudName): string => new URL(clouds[cloud].metadataBase).hostname;

/** Replaces the DMI data of this machine with the data of a cloud machine or of an ordinary machine. */
function becomeMachine(dmi: Dmi): void {
  rmSync('/sys/class/dmi', { recursive: true, force: true });
  writeDmi('/sys/class/dmi/id', dmi);
  rmSync(collectedFile, { force: true });
}

function tests(): void {
  t.before(() => {
    for (const place of ['/run', '/sys/class']) shell(`mount -t tmpfs tmpfs ${place}`);
    if (existsSync('/dev/disk')) shell('mount -t tmpfs tmpfs /dev/disk');
    shell(`ip link set lo up && ip address add ${metadataAddress}/32 dev lo`);
    const others = new Set(cloudNames.map(addressOf)).add(wireAddress);
    others.delete(metadataAddress);
    for (const address of others) shell(`ip address add ${address}/32 dev lo`);
  });

  for (const cloud of cloudNames) {
    t.test(`config collect asks ${cloud} at its metadata address`, async (t) => {
      becomeMachine(simulatedClouds[cloud].firmware[0]);
      const userData = Buffer.from('#cloud-config\ntrivet:\n  node: { name: from-cloud }\n');
      const server = await startMetadataServer(
        cloud,
        { userData },
        { ...metadataEndpoint, address: addressOf(cloud) },
      );
      const { code, out } = await run('config', 'collect');
      await server.close();
      t.equal(code, 0);
      t.match(out, /^A configuration came from the user data of /);
      t.match(readFileSync(collectedFile, 'utf8'), /from-cloud/);
    });
  }

  t.test('config ready reports the start of the machine to Azure, and fails without an answer', async (t) => {
    becomeMachine(simulatedClouds.azure.firmware[0]);
    const server = await startWireServer({ address: wireAddress, port: 80 });
    t.match(await run('config', 'ready'), { code: 0, err: '' });
    t.match(server.reports, [/<State>Ready</]);
    await server.close();
    t.match(await run('config', 'ready', '--timeout', '1'), {
      code: 1,
      err: /no answer \(ECONNREFUSED\)/,
    });
  });

  t.test('config collect sends no request if the firmware names no cloud', async (t) => {
    becomeMachine(commonMachine);
    const server = await startMetadataServer('ec2', { userData: Buffer.from('#trivet\n') }, metadataEndpoint);
    const { code, out } = await run('config', 'collect');
    await server.close();
    t.equal(code, 0);
    t.match(out, /the firmware names no cloud/);
    t.same(server.requests, []);
  });

  t.test('config collect fails within its time limit, and saves the reason', async (t) => {
    becomeMachine(simulatedClouds.gce.firmware[0]);
    const { code, err } = await run('config', 'collect', '--timeout', '2');
    t.equal(code, 1);
    t.match(err, /^trivet: GCE metadata: no answer \(ECONNREFUSED\) for \/computeMetadata/);
    t.match(readFileSync(collectedFile, 'utf8'), /"unreadable"/);
  });

  t.test('config collect waits for the network, but not longer than its time limit', async (t) => {
    becomeMachine(simulatedClouds.gce.firmware[0]);
    // Packets to the metadata address are lost from here on, as they are before DHCP has finished.
    shell(`ip address del ${metadataAddress}/32 dev lo && ip link add late type veth peer name nowhere`);
    shell('ip address add 169.254.1.1/16 dev late && ip link set late up && ip link set nowhere up');
    shell(`ip neighbour replace ${metadataAddress} lladdr 02:00:00:00:00:fe dev late nud permanent`);
    const lost = await run('config', 'collect', '--timeout', '3');
    t.match(lost, { code: 1, err: /GCE metadata: no (answer \(ETIMEDOUT\)|complete answer in time)/ });
    const collecting = run('config', 'collect', '--timeout', '25');
    await pause(2_000);
    shell(`ip link del late && ip address add ${metadataAddress}/32 dev lo`);
    const server = await startMetadataServer('gce', { userData: Buffer.from('#trivet\n') }, metadataEndpoint);
    t.match(await collecting, { code: 0, out: /^A configuration came from the user data of GCE/ });
    await server.close();
  });

  t.test(
    'an agent uses a cloud configuration that arrives late, and keeps it during an outage',
    async (t) => {
      becomeMachine(simulatedClouds.ec2.firmware[0]);
      const story = prepareAgent(t);
      const waiting = story.start();
      t.match(await story.config('--json'), /"state": "waiting"/);
      t.equal((await run('config', 'collect', '--timeout', '1')).code, 1);
      await story.until('config', '--explain', /EC2: cannot be used: EC2 metadata: no answer/);
      const text =
        '#trivet\ncluster: { name: edge, expect: 1, secret: 0123456789abcdef }\nnode: { name: from-cloud }\n';
      const tags = { 'trivet-peers': '192.0.2.77', 'trivet-cluster': 'edge' };
      const instance = { userData: Buffer.from(text), tags };
      const server = await startMetadataServer('ec2', instance, metadataEndpoint);
      t.equal((await run('config', 'collect')).code, 0);
      await server.close();
      t.equal(await waiting.ended, 0, 'the agent ends, so that systemd can start it again');
      t.match(waiting.said(), /names the cluster now/);
      const member = story.start();
      const explained = await story.config('--explain');
      const place = 'user data of EC2 \\(i-0123456789abcdef0, ip-10-0-0-7\\.ec2\\.internal\\)';
      t.match(
        explained,
        new RegExp(
          `^node\\.name: "from-cloud" +# ${place}, line 3\n  instead of "image" +# .*config\\.yaml, line 1$`,
          'm',
        ),
      );
      t.match(explained, /^cluster\.secret: "\(secret, 16 characters\)" +# user data/m);
      const tagsPlace = place.replace('user data', 'tags');
      t.match(explained, new RegExp(`^cluster\\.failureDomain: "eu-central-1b" +# ${tagsPlace}$`, 'm'));
      t.match(
        explained,
        new RegExp(`^discovery\\.addresses: \\["192\\.0\\.2\\.77"\\] +# ${tagsPlace}$`, 'm'),
      );
      t.match(explained, /^roles\.voters: 3 +# default$/m);
      t.match(explained, new RegExp(`^  ${place}: used$`, 'm'));
      t.match(await story.config(), /^cluster:\n {2}name: edge\n {2}secret: \(secret, 16 characters\)\n/);
      member.stop();
      t.equal(await member.ended, 0);
      rmSync(collectedFile);
      t.match(await run('config', 'collect', '--timeout', '1'), { code: 1, err: /ECONNREFUSED/ });
      const kept = story.start();
      t.match(
        await story.config('--explain'),
        /^node\.name: "from-cloud" +# user data of EC2, as last read, line 3$/m,
      );
      t.match(
        await story.config('--explain'),
        /^cluster\.failureDomain: "eu-central-1b" +# tags of EC2 .*, as last read$/m,
      );
      t.match(
        await story.status(),
        /warning: +The configuration of the platform cannot be used, so its last valid version stays in force: EC2 metadata: no answer/,
      );
      const again = await startMetadataServer('ec2', instance, metadataEndpoint);
      t.equal((await run('config', 'collect')).code, 0);
      await again.close();
      t.notMatch(
        await story.status(),
        /cannot be used|has changed/,
        'there is no warning, because the late answer has the same content',
      );
      writeFileSync(collectedFile, readFileSync(collectedFile, 'utf8').replace('from-cloud', 'renamed'));
      t.match(await story.status(), /warning: +The configuration has changed since the agent started/);
      const changed = await story.config('--explain');
      t.match(changed, /^node\.name: "from-cloud"/m);
      t.match(changed, /^The sources have changed since the agent started/m);
      kept.stop();
      t.equal(await kept.ended, 0);
    },
  );

  t.test('trivet config reads the files if no agent runs, and explains each error', async (t) => {
    const { code, err } = await run('config', '--socket', '/run/none.sock');
    t.equal(code, 1);
    t.match(
      err,
      /No agent answers at \/run\/none\.sock.* This is the configuration in the machine's files:\n.*config\.yaml: the configuration cannot be read/,
    );
    t.match(await run('config', 'colect'), { code: 2, err: /There is no "config colect"/ });
    t.match(await run('config', 'collect', '--timeout', 'x'), {
      code: 2,
      err: /--timeout must be a whole number/,
    });
  });
}

/**
 * Prepares an agent that listens on the loopback address. The agent reads the configuration of an image, and
 * the file that `config collect` writes.
 */
function prepareAgent(t: Test) {
  // Keep this path short: the directory holds a Unix socket, whose path is limited to 107 bytes. The
  // directory disappears with the namespace.
  const directory = '/run/story';
  const file = (name: string): string => path.join(directory, name);
  const image = {
    node: { name: 'image' },
    admin: { socket: file('s') },
    dataDirectory: file('data'),
    discovery: { mdns: false },
    peers: { address: '127.0.0.1', port: 0 },
    datastore: { etcdApi: { socket: file('etcd') } },
  };
  mkdirSync(file('data'), { recursive: true });
  writeFileSync(file('config.yaml'), JSON.stringify(image));
  const words = [
    'agent',
    '--config',
    file('config.yaml'),
    '--collected',
    collectedFile,
    '--credentials',
    file('none'),
  ];
  const start = () => {
    const child = spawn(process.execPath, [mainFile, ...words]);
    t.teardown(() => child.kill('SIGKILL'));
    let said = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => {
        said += text;
      });
    }
    const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
    return { ended, said: () => said, stop: () => child.kill('SIGTERM') };
  };
  /** Repeats the command until the agent answers. */
  const ask = async (...command: string[]): Promise<string> => {
    const deadline = performance.now() + 60_000;
    for (;;) {
      const { code, out, err } = await run(...command, '--socket', file('s'));
      if (code === 0 && err === '') return out;
      if (performance.now() > deadline) throw new Error(`the agent does not answer: ${err}`);
      await pause(200);
    }
  };
  const until = async (command: string, option: string, pattern: RegExp): Promise<void> => {
    const deadline = performance.now() + 60_000;
    for (let said = ''; !pattern.test(said); said = await ask(command, option)) {
      if (performance.now() > deadline) throw new Error(`the output never matched ${pattern}: ${said}`);
    }
  };
  return {
    start,
    until,
    config: (...options: string[]) => ask('config', ...options),
    status: () => ask('status'),
  };
}

function shell(script: string): void {
  const { status, stderr } = spawnSync('sh', ['-c', script], { encoding: 'utf8' });
  if (status !== 0) throw new Error(`${script}: ${stderr}`);
}

/** Checks that this program and the systemd units agree on paths and options. */
function testUnits(): void {
  t.test('the image’s systemd units use the paths and options of the command', async (t) => {
    const units = path.resolve(import.meta.dirname, '../../image/builder/units');
    const read = (name: string): string => readFileSync(path.join(units, name), 'utf8');
    const { image, bootPartition, collected } = deviceConfigPaths;
    const agent = `/usr/bin/trivet agent --config ${image} --over ${bootPartition} --collected ${collected} --credentials %d`;
    t.match(read('system/trivet.service'), new RegExp(`^ExecStart=${agent}$`, 'm'));
    t.match(
      read('system/trivet-config.service'),
      /^ExecStart=\/usr\/bin\/trivet config collect --timeout \d+$/m,
    );
    t.match(read('system/trivet-machine.service'), /^ExecStart=\/usr\/bin\/trivet config machine$/m);
    const proxy = /^EnvironmentFile=-\/run\/trivet\/proxy\.env$/m;
    for (const unit of ['trivet', 'containerd']) t.match(read(`system/${unit}.service`), proxy);
    const [, labels] = /ENV\{ID_FS_LABEL\}=="([^"]+)"/.exec(read('udev.rules.d/71-trivet-config.rules'))!;
    for (const label of labels!.split('|')) {
      t.ok(findConfigDisk(t.testdir({ [label]: '' })), label);
      t.match(read('system/trivet-config.service'), `ConditionPathExists=|/dev/disk/by-label/${label}\n`);
    }
  });
}

if (process.env[mark] === '1') {
  tests();
} else {
  testUnits();
  const works = ([program = '', ...words]: readonly string[]): boolean =>
    spawnSync(program, [...words, 'sh', '-c', 'ip link set lo up && mount -t tmpfs tmpfs /run']).status === 0;
  const words = [unshare, mapped].find(works);
  const skip = words === undefined && 'no namespaces for this user, or no ip command';
  t.test('trivet config works on the machines of clouds', { skip }, async (t) => {
    const [program = '', ...more] = words!;
    const inside = spawn(program, [...more, process.execPath, import.meta.filename], {
      stdio: ['ignore', 'pipe', 'inherit'],
      env: { ...process.env, [mark]: '1', TAP_TIMEOUT: '280' },
    });
    let said = '';
    inside.stdout.setEncoding('utf8').on('data', (text: string) => {
      said += text;
    });
    const code = await new Promise((resolve) => inside.once('close', resolve));
    t.comment(said);
    t.equal(code, 0);
    t.match(said, /^1\.\.15$/m, 'all 15 tests ran inside the namespaces');
    t.notMatch(said, /# SKIP/);
  });
}
