/** The slots of an installed package, with real updates and a fake systemd. */
import fs from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { parse } from 'yaml';
import { openCache } from '../../../image/base/cache/cache.ts';
import { checkout } from '../../../image/base/checkout.ts';
import { readDirectory } from '../../../image/base/file-tree/read-directory.ts';
import { writeArchive } from '../../../image/base/file-tree/write-archive.ts';
import { installerTexts } from '../../../image/builder/binary/installer.ts';
import { placeLink, placeText } from '../../../image/builder/root/place.ts';
import { developmentKeys } from '../../../image/builder/signing/development-keys.ts';
import { signerOf } from '../../../image/builder/signing/signer.ts';
import { describeRoot, fileSlotSources } from '../../../image/builder/updates/file-slot.ts';
import { writeUpdate } from '../../../image/builder/updates/write-update.ts';
import { addonUnits, installedAddonUnits } from '../../components/needs.ts';
import { chooseEngine } from '../../machine/install/engine.ts';
import { activate } from '../../machine/install/package/activate.ts';
import { prepareFirstSlot } from '../../machine/install/package/first-slot.ts';
import { rootfsLink } from '../../machine/install/package/layout.ts';
import { startSlot } from '../../machine/install/package/start-slot.ts';
import { installPaths } from '../../machine/install/paths.ts';
import { planFiles } from '../../machine/install/plan-files.ts';
import { readRecord } from '../../machine/install/record.ts';
import { removeInstallation } from '../../machine/install/remove-installation.ts';
import { type FakeMachine, fakeMachine } from '../../machine/install/testing/fake-machine.ts';
import { writeInstallation, writePackageChoices } from '../../machine/install/write-installation.ts';
import { markGood } from '../../machine/updates/boot-partition.ts';
import { formatsLine } from '../../machine/updates/data-formats.ts';
import { pathsOfPackage, readDevice } from '../../machine/updates/device.ts';
import { installUpdate } from '../../machine/updates/install.ts';
import { encodeTrailer } from '../../machine/updates/package-file.ts';
import { readSystemStatus } from '../../machine/updates/status.ts';
import { UpdateFile } from '../../machine/updates/update-file.ts';

const signer = signerOf(await developmentKeys());
const packed = new Map<string, Uint8Array>([
  ...installerTexts(checkout).map(([name, file]) => [name, fs.readFileSync(file)] as const),
  ['native', Buffer.from('native')],
  ['images/web/image.json', Buffer.from('of the executable')],
]);
const built = t.testdir();

/** Returns a package whose only container image has the files `layer`. */
async function buildPackage(version: string, layer: string): Promise<string> {
  const directory = fs.mkdtempSync(path.join(built, 'package-'));
  const at = (name: string): string => path.join(directory, name);
  const identity = { name: 'shop', version, architecture: 'x86_64', target: 'linux' };
  const facts = { bootChain: 'systemd-boot', keys: 'operator', health: { seconds: 20 } };
  const files = {
    trivet: version,
    'image.json': JSON.stringify({ ...identity, ...facts, publicKey: signer.publicKeyPem }),
    'config.yaml': 'node: { maxPods: 7 }',
    'images/web/image.json': 'of the package',
    'engine/ld': '#!/bin/sh\nshift 3; exec tar "$@"',
  };
  for (const [name, text] of Object.entries(files)) await placeText(at('tree'), name, text, 0o755);
  await placeLink(at('tree'), 'images/web/rootfs', rootfsLink(layer));
  await placeText(at('layer'), 'page', layer);
  fs.mkdirSync(at('tree/layers'));
  await writeArchive(await readDirectory(at('layer')), at(`tree/layers/${layer}.tar`), 1);
  await writeArchive(await readDirectory(at('tree')), at('root'), 1);
  fs.truncateSync(at('root'), 16 * 4096);
  await writeUpdate({
    cache: openCache({ XDG_CACHE_HOME: built }),
    isQuick: true,
    output: at('update'),
    workDirectory: directory,
    manifest: {
      ...identity,
      rootHash: await describeRoot(directory, `IMAGE_VERSION=${version}\n${formatsLine}\n`),
    },
    sources: fileSlotSources(directory),
    sign: signer.signFile,
  });
  const trailer = encodeTrailer({ updateOffset: 3, publicKey: signer.publicKeyPem });
  fs.writeFileSync(at('run'), Buffer.concat([Buffer.from('ELF'), fs.readFileSync(at('update')), trailer]));
  return at('run');
}

async function install(t: Test, fake: FakeMachine = fakeMachine(t)) {
  fake.write('/proc/sys/kernel/random/boot_id', 'one');
  const library = fake.at(installPaths.library);
  const paths = {
    ...pathsOfPackage(library),
    powerRequests: { reboot: fake.at('/run/restart'), shutdown: '' },
    lastOutcome: fake.at('/run/update.json'),
  };
  const read = (name: string): string => fs.readFileSync(path.join(library, name), 'utf8');
  const state = { broken: '' };
  const activateCurrent = () => {
    const directory = fs.realpathSync(path.join(library, 'current'));
    activate(fake, { directory, version: read('current/trivet'), packed, addonUnits: installedAddonUnits });
  };
  const run: FakeMachine['run'] = (program, words) => {
    if (program !== 'timeout') return fake.run(program, words);
    if (read('current/trivet') === state.broken) return { status: 139, output: '' };
    activateCurrent();
    return { status: 0, output: '' };
  };
  const update = await UpdateFile.open(await buildPackage('1', 'first'), signer.publicKeyPem);
  using slot = await prepareFirstSlot(fake, update);
  await update.close();
  writePackageChoices(fake, { hasContainers: true }, { config: null, firewall: 'none' });
  slot.moveIn();
  activateCurrent();
  const device = () => readDevice(paths, { remountBootPartition: () => {}, dropCaches: () => {} });
  const start = () => startSlot({ machine: { ...fake, run }, paths, tell: () => {} });
  const offer = async (version: string, layer = 'first') =>
    await installUpdate(await buildPackage(version, layer), device(), { retry: false, tell: () => {} });
  return {
    machine: fake,
    state,
    read,
    start,
    offer,
    list: (name: string) => fs.readdirSync(path.join(library, name)).sort(),
    status: () => readSystemStatus(paths),
    update: async (version: string, layer?: string) => {
      await offer(version, layer);
      await start();
      await markGood(device(), device().slot);
    },
  };
}

t.test('a version that does not pass gets three tries, and then the previous one runs', async (t) => {
  const { machine, offer, start, status, read } = await install(t);
  await offer('2');
  for (let tries = 0; tries < 3; tries += 1) {
    await start();
    t.has(status(), { version: '2', state: 'trial' });
    t.equal(read('loader/trivet'), '1', 'a version on trial does not choose the slot');
  }
  t.equal(machine.commands.filter((line) => line.endsWith('--no-block trivet-health.service')).length, 3);
  await start();
  t.has(status(), { version: '1', state: 'good', other: { version: '2', state: 'failed' } });
  t.equal(read('trivet'), '1');
});

t.test('a stored image has the form that the helper can copy for the site', async (t) => {
  const { list } = await install(t);
  t.same(list('store/first'), ['image.json', 'rootfs']);
});

t.test('the status no longer announces a version that has started', async (t) => {
  const { machine, update } = await install(t);
  machine.write('/run/update.json', '{}');
  await update('2');
  t.notOk(fs.existsSync(machine.at('/run/update.json')));
});

t.test('a version whose executable crashes is rolled back at once, with the reason', async (t) => {
  const { machine, offer, start, status, state } = await install(t);
  await offer('2');
  state.broken = '2';
  await start();
  t.match(status(), { version: /^1$/, other: { state: 'failed', failure: { reason: /exit code 139/ } } });
  t.equal(machine.commands.at(-1), 'systemctl start --no-block trivet.service');
});

t.test('a slot that was damaged after its installation does not start', async (t) => {
  const { machine, offer, start, status, list } = await install(t);
  await offer('2');
  fs.writeFileSync(machine.at(`${installPaths.library}/slots/root-b`), 'damage', { flag: 'r+' });
  await start();
  t.has(status(), { version: '1', state: 'good', other: { state: 'failed' } });
  t.equal(list('versions').length, 1);
});

t.test('the files of an image stay while a slot or containerd has them', async (t) => {
  const { machine, update, start, list, read } = await install(t);
  const snapshot = `${installPaths.data}/containerd/io.containerd.snapshotter.v1.overlayfs/snapshots/3`;
  await placeLink(
    machine.at(snapshot),
    'fs',
    fs.realpathSync(machine.at(`${installPaths.images}/web/rootfs`)),
  );
  for (const version of ['2', '3', '4']) await update(version, `layer${version}`);
  t.same(list('store'), ['first', 'layer3', 'layer4']);
  t.same([read('images/web/rootfs/page'), read('images-earlier/web/rootfs/page')], ['layer4', 'layer3']);
  fs.rmSync(machine.at(snapshot), { recursive: true });
  await start();
  t.same(list('store'), ['layer3', 'layer4']);
  t.same([list('versions').length, read('loader/trivet')], [2, '4']);
});

t.test('a boot without an update writes nothing, and leaves systemd alone', async (t) => {
  const answers = { 'systemctl is-active': { status: 3, output: 'inactive\n' } };
  const { machine, start } = await install(t, fakeMachine(t, { answers }));
  const describe = () => fs.globSync(machine.at('/**')).map((file) => [file, fs.lstatSync(file).ino]);
  const [files, commands] = [describe(), machine.commands.length];
  await start();
  t.same(describe(), files);
  t.same(machine.commands.slice(commands), ['systemctl is-active trivet.service']);
});

t.test('a package replaces an installation without one, and can be removed', async (t) => {
  const machine = fakeMachine(t);
  machine.write('/proc/sys/kernel/random/boot_id', 'one');
  machine.write('/executable', 'old');
  const before = machine.list();
  const plan = planFiles(packed, chooseEngine(true), 'cluster: { name: a }', installedAddonUnits);
  writeInstallation(machine, {
    plan,
    version: '0',
    executable: machine.at('/executable'),
    engineArchive: null,
  });
  const { read, list, start } = await install(t, machine);
  t.same([read('trivet'), read('images/web/image.json')], ['1', 'of the package']);
  t.match(parse(fs.readFileSync(machine.at(installPaths.ownConfig), 'utf8')), {
    node: { maxPods: 7 },
    containers: { images: installPaths.images },
  });
  await start();
  t.same(list('store'), ['earlier-one', 'first'], 'running pods keep their files');
  machine.write('/proc/sys/kernel/random/boot_id', 'two');
  await start();
  t.same(list('store'), ['first']);
  machine.write('/proc/sys/kernel/random/boot_id', 'one');
  t.same(removeInstallation(machine, readRecord(machine)!, { deleteData: true, addonUnits }), []);
  t.same(machine.list(), before);
});
