/**
 * Tests settings of the shipped units. Each of these settings was wrong in an earlier version, and kept a
 * device from working.
 */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { cloudNames, clouds } from '../../../runtime/config/collect/clouds.ts';
import { extraTrialSeconds } from '../../../runtime/machine/updates/judge-trial.ts';
import { maxHealthSeconds } from '../recipe/schema.ts';

const read = (name: string): string => readFileSync(path.join(import.meta.dirname, name), 'utf8');

t.test('an error in the data partition restarts the machine', async (t) => {
  t.match(read('system/var.mount'), /^Options=.*\berrors=panic\b/m);
  t.match(read('system/var.mount'), /^ReadWriteOnly=yes$/m, 'also if it could be mounted only read-only');
});

t.test('a slow machine waits five minutes for each partition that it mounts', async (t) => {
  for (const name of ['data', 'esp'])
    t.match(read(`system/dev-trivet-${name}.device.d/trivet.conf`), /^JobRunningTimeoutSec=300$/m, name);
});

t.test('systemd lets the health check use all the time that a recipe can give it', async (t) => {
  const limit = Number(/^TimeoutStartSec=(\d+)$/m.exec(read('system/trivet-health.service'))?.[1]);
  t.ok(limit > maxHealthSeconds + extraTrialSeconds);
});

t.test('no other process sees the mount with which the data partition is checked', async (t) => {
  t.match(read('system/trivet-data-check.service'), /^PrivateMounts=yes$/m);
});

t.test('the metadata service of every cloud stays reachable with the network settings', async (t) => {
  const network = read('network/20-ethernet.network');
  const routes = [...network.matchAll(/^Destination=(169\.254\.\d+)\.(\d+)\/(24|32)\nGateway=_dhcp4$/gm)];
  const initrd = read('../root/initrd/init');
  const [, skipped = ''] = /^\tcase \$high in ([\d |]+)\) high=/m.exec(initrd) ?? [];
  for (const name of cloudNames) {
    const { hostname } = new URL(clouds[name].metadataBase);
    const [, , third] = hostname.split('.');
    t.ok(
      routes.some(([, start, last, size]) =>
        size === '32' ? hostname === `${start}.${last}` : hostname.startsWith(`${start}.`),
      ),
      `${name}: there is a route to ${hostname}`,
    );
    t.ok(
      skipped.split(' | ').includes(third ?? ''),
      `${name}: the initrd gives no machine an address in the network of ${hostname}`,
    );
  }
});

t.test("EC2's servers for time and names are reached through the router", async (t) => {
  // Their addresses are 169.254.169.123 and 169.254.169.253.
  t.match(read('network/20-ethernet.network'), /^Destination=169\.254\.169\.0\/24\nGateway=_dhcp4$/m);
});

t.test("every boot starts the report to Azure, which may reach Azure's wire server", async (t) => {
  t.match(read('wants.txt'), /^multi-user\.target:.* trivet-ready\.service\b/m);
  t.match(read('system/trivet-ready.service'), /^IPAddressAllow=168\.63\.129\.16\/32$/m);
});

t.test('the kernel waits at least 300 s for a virtual disk that stalls', async (t) => {
  const [, vendors = '', seconds] =
    /ATTRS\{vendor\}=="([^"]+)", ATTR\{device\/timeout\}="(\d+)"/.exec(
      read('udev.rules.d/73-trivet-disk-timeout.rules'),
    ) ?? [];
  t.ok(Number(seconds) >= 300);
  for (const vendor of ['Msft    ', 'VMware  ', 'QEMU    ', 'Google  '])
    t.ok(
      vendors.split('|').some((pattern) => path.matchesGlob(vendor, pattern)),
      vendor,
    );
});

t.test('networkd leaves the second card of a failover pair to the kernel', async (t) => {
  const rules = read('udev.rules.d/72-trivet-slave-card.rules');
  const [, pattern = ''] = /ATTR\{flags\}=="([^"]+)", ENV\{ID_NET_MANAGED_BY\}="unmanaged"/.exec(rules) ?? [];
  for (const [flags, isSlave] of [
    ['0x1843', true],
    ['0x1c03', true],
    ['0x1003', false],
    ['0x1043', false],
  ] as const)
    t.equal(path.matchesGlob(flags, pattern), isSlave, flags);
  t.match(rules, /TEST=="master"/);
});

t.test('networkd configures physical cards, and leaves links and routes of pods alone', async (t) => {
  t.match(read('network/20-ethernet.network'), /^\[Match\]\nType=ether\n(#.*\n)*Kind=!\*$/m);
  t.match(read('networkd.conf.d/trivet.conf'), /^ManageForeignRoutes=no$/m);
});

t.test('every trivet unit in wants.txt exists', async (t) => {
  const own = readdirSync(path.join(import.meta.dirname, 'system'));
  const wanted = read('wants.txt').match(/\btrivet-[\w-]+\.(service|path)\b/g) ?? [];
  for (const unit of wanted) t.ok(own.includes(unit), unit);
});

t.test('on an emulated processor, Node.js runs with its usual options and with --jitless', async (t) => {
  const [, usual = ''] = /^Environment="(NODE_OPTIONS=[^"]*)"$/m.exec(read('system/trivet.service')) ?? [];
  t.ok(read('system/trivet-emulation.service').includes(`echo "${usual} --jitless"`));
});

t.test('the cache of the pod network does not survive a reboot', async (t) => {
  t.match(read('tmpfiles.d/trivet.conf'), /^R! \/var\/lib\/cni$/m);
});

t.test('the units that release pods and volumes stop after the agent', async (t) => {
  const storage = '../../../runtime/components/storage/units/trivet-storage';
  for (const name of ['system/containerd', 'system/trivet-helper', storage, 'system/trivet-nfs'])
    t.match(read(`${name}.service`), /^Before=trivet.service$/m, name);
});

t.test('every kind of card gets the fixed link-local address and a route for multicast', async (t) => {
  for (const name of ['19-usb-router.network', '20-ethernet.network']) {
    t.match(read(`network/${name}`), /^Destination=224\.0\.0\.0\/4$/m, name);
    t.match(read('../root/initrd/init'), `>/run/systemd/network/${name}.d/link-local.conf`, name);
  }
});

t.test(
  'no file system keeps unsynced writes in memory for longer than the kernel does by itself',
  async (t) => {
    const mounters = [
      'system/var.mount',
      '../../../runtime/machine/disks/mount-disk.ts',
      '../native/source/helper/replicas.c',
    ];
    for (const name of mounters) t.notMatch(read(name), /\bcommit=|"commit"|data=writeback|nobarrier/, name);
    for (const name of ['sysctl.d/50-trivet.conf', 'trivet/containers.sysctl'])
      t.notMatch(read(`../root/files/usr/lib/${name}`), /^vm\.(dirty_\w+_centisecs|laptop_mode)/m, name);
  },
);
