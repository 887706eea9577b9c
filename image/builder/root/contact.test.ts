/** Tests the scripts that decide whether a machine has contact, with recorded forms of the output of `ip`. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { networkStateRecord } from '../../../runtime/machine/network/network-state.ts';
import { checkout } from '../../base/checkout.ts';

const busybox = path.join(checkout, 'out/reference-tools/containers/usr/bin/busybox');
const scripts = path.join(import.meta.dirname, 'files/usr/lib/trivet/network');

const cable = 'link eth0 up';
const address =
  'address 2: eth0    inet 192.0.2.11/24 brd 192.0.2.255 scope global eth0\\  valid_lft forever';
const linkLocal =
  'address 2: eth0    inet 169.254.7.8/16 brd 169.254.255.255 scope link eth0\\  valid_lft forever';
const route = 'route4 default via 192.0.2.1 dev eth0 proto static';
const answers = (host: string, mac = '01', link = 'eth0') =>
  `neighbour ${host} dev ${link} lladdr 02:00:00:00:00:${mac} REACHABLE`;
const peer = (host: string) => `socket tcp 0 0 ::ffff:192.0.2.11:7443 ::ffff:${host}:40000 ESTABLISHED`;
const ipv6Router = ['route6 default via fe80::1 dev eth0 proto ra', answers('fe80::1')];

t.test('judge-contact tells a working site from a machine that is cut off', async (t) => {
  const fixed = [cable, address, route];
  for (const [site, facts, words] of [
    ['a router, with or without internet', [...fixed, answers('192.0.2.1')], 'router contact'],
    ['a dead router, but a till', [...fixed, answers('192.0.2.50')], 'contact'],
    ['no router by design, at night', [cable, address], 'contact'],
    [
      'a cluster on a bare switch',
      [cable, linkLocal, peer('169.254.9.9'), answers('169.254.9.9')],
      'member contact',
    ],
    ['only IPv6', [cable, linkLocal, ...ipv6Router], 'router contact'],
    [
      'a cable, and Wi-Fi out of reach',
      [...fixed, 'wifi', 'link wlan0 down', answers('192.0.2.1')],
      'router contact',
    ],
    ['no cable', ['link eth0 down', address, route], ''],
    ['no DHCP server', [cable, linkLocal], ''],
    ['a new router with IPv6', [...fixed, ...ipv6Router], ''],
    ['a new router that the page has met', [...fixed, answers('198.51.100.1')], ''],
    ['a new router, and the cluster', [...fixed, peer('192.0.2.12'), answers('192.0.2.12', '0c')], 'member'],
    ['a cluster that has lost its Wi-Fi', [cable, address, 'wifi', 'link wlan0 dormant'], ''],
    [
      'only pods and the second uplink',
      [...fixed, answers('192.0.2.1', '01', 'eth1'), answers('10.42.0.2', '02', 'pod1')],
      '',
    ],
    ['the address of the page', [cable, address.replace('global eth0', 'global trivet:setup')], ''],
    [
      'a cluster on Wi-Fi',
      [...fixed, peer('192.0.2.12'), answers('192.0.2.12')].map((one) => one.replaceAll('eth0', 'wlan0')),
      'joined radio member',
    ],
  ] as const) {
    const output = execFileSync(busybox, ['awk', '-f', `${scripts}/judge-contact.awk`], {
      input: facts.join('\n'),
    });
    t.equal(
      output
        .toString()
        .replace(/^ask .*\n/gm, '')
        .trim()
        .replaceAll('\n', ' '),
      words,
      site,
    );
  }
});

t.test('check-contact starts the service after three misses, and only if it has work', async (t) => {
  const root = t.testdir();
  const at = (name: string) => path.join(root, name);
  const write = (name: string, text: string): void => {
    mkdirSync(path.dirname(at(name)), { recursive: true });
    writeFileSync(at(name), `${text}\n`, { mode: 0o755 });
  };
  write('usr/bin/systemctl', `#!/bin/sh\n[ $1 = start ] && : >'${root}/started'`);
  write('usr/bin/ip', `#!/bin/sh\n[ "$3" != address ] || cat '${root}/addresses'`);
  write('addresses', '');
  write('sys/class/net/eth0/netdev_group', '0');
  write('sys/class/net/eth0/operstate', 'up');
  /** Returns for each minute whether the service starts. */
  const minutes = (count: number): string =>
    Array.from({ length: count }, () => {
      rmSync(at('started'), { force: true });
      execFileSync(busybox, ['sh', '-c', `sh '${scripts}/check-contact' '${root}' || :`]);
      return existsSync(at('started')) ? 'S' : '.';
    }).join('');
  t.equal(minutes(4), '....', 'a machine without a password has no page');
  write('run/trivet/set-up-page', '');
  t.equal(minutes(3), '..S');
  write('run/trivet-network/offered', '');
  t.equal(minutes(5), '.....', 'the page opens once');
  write('addresses', address.replace('address ', ''));
  t.equal(minutes(4), '....');
  write('addresses', '');
  t.equal(minutes(3), '..S', 'and again after the next loss');
  write('usr/lib/trivet/network/no-page', '');
  write('var/lib/trivet-network/state.json', networkStateRecord.encode(networkStateRecord.empty));
  t.equal(minutes(5), '.....', 'a recipe switches it off');
  const waiting = { request: networkStateRecord.empty.accepted, tries: 1, failure: '' };
  write(
    'var/lib/trivet-network/state.json',
    networkStateRecord.encode({ ...networkStateRecord.empty, waiting }),
  );
  rmSync(at('run/trivet-network/misses'));
  t.equal(minutes(10), '..S....S..', 'a change that went back is tried every five minutes');
  write('var/lib/trivet-network/unsaved.yaml', '');
  t.equal(minutes(1), 'S');
});
