import { mkdtempSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { openNodeKey } from '../../../base/files/tunnel-key.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { normalRange, type Range } from '../addresses.ts';
import { rangesOfNode } from '../node-network.ts';
import { chooseEndpoint } from './choose-endpoint.ts';
import { planTunnel } from './plan-tunnel.ts';

const keyOfNumber = (number: number): string => Buffer.alloc(32, number).toString('base64');

function node(number: number, annotation: string): ApiObject {
  const podCIDRs = [`10.42.${number}.0/24`, `fd42:0:0:${number}::/64`];
  const addresses = [{ type: 'InternalIP', address: `192.168.7.${number}` }];
  const metadata = { name: `node-${number}`, annotations: { 'trivet/wireguard-key': annotation } };
  return { kind: 'Node', apiVersion: 'v1', metadata, spec: { podCIDRs }, status: { addresses } };
}

t.test('planTunnel lists the other nodes that have a key, with their pod ranges', async (t) => {
  const observed = {
    tunnel: 'wg0' as const,
    nodeName: 'node-1',
    key: { privateKey: keyOfNumber(99), publicKey: keyOfNumber(1) },
    ranges: rangesOfNode(['10.42.1.0/24']),
    serviceRanges: ['10.96.0.0/12'],
    serviceNetworks: ['10.96.0.0/12'],
    ownAddresses: [{ link: 'eth0', range: '192.168.7.1/24' }],
    links: [
      { name: 'eth0', mtu: 1500, hasDefaultRoute: false },
      { name: 'vpn', mtu: 1280, hasDefaultRoute: true },
    ],
    nodes: [node(3, 'damaged\n[Peer]'), node(2, keyOfNumber(2)), node(1, keyOfNumber(1))],
  };
  const { settings, routes } = planTunnel(observed);
  t.same(settings.trim().split('\n'), [
    '[Interface]',
    `PrivateKey = ${keyOfNumber(99)}`,
    'ListenPort = 51820',
    '[Peer]',
    `PublicKey = ${keyOfNumber(2)}`,
    'AllowedIPs = 10.42.2.0/24, fd42:0:0:2::/64',
    'PersistentKeepalive = 25',
    'Endpoint = 192.168.7.2:51820',
  ]);
  t.same(routes.trim().split('\n'), [
    'link set wg0 mtu 1420 up',
    'route replace unreachable 10.42.1.0/24 metric 4096',
    'route replace unreachable fd42:0:0:1::/64 metric 4096',
    'address replace 169.254.0.53 dev lo scope host',
    'route replace 10.96.0.0/12 dev lo src 10.42.1.1',
    'route replace 10.42.3.0/24 dev wg0 src 10.42.1.1',
    'route replace 10.42.2.0/24 dev wg0 src 10.42.1.1',
  ]);
  const single = planTunnel({ ...observed, serviceNetworks: ['10.96.0.1/32', '10.98.7.6/32'] });
  t.same(
    single.routes.split('\n').filter((line) => line.includes('dev lo') && !line.includes('address')),
    [
      'route flush root 10.96.0.0/12 dev lo',
      'route replace 10.96.0.1/32 dev lo src 10.42.1.1',
      'route replace 10.98.7.6/32 dev lo src 10.42.1.1',
    ],
    'only the addresses of Services are routed if another network has the same range',
  );
});

t.test('chooseEndpoint prefers a common network, then IPv4, and never an address of a pod', async (t) => {
  const inside = ['10.42.0.0/16', 'fd42::/48'].map(normalRange) as readonly Range[];
  const cases: readonly (readonly [string | null, readonly string[], readonly string[]])[] = [
    ['192.168.7.2', ['fd77::2', '192.168.7.2'], ['192.168.7.1/24', 'fd77::1/64']],
    ['fd77::2', ['192.168.7.2', 'fd77::2'], ['10.1.1.1/24', 'fd77::1/64']],
    ['192.168.7.2', ['2001:db8::2', '192.168.7.2'], ['10.1.1.1/24', '2001:db8:1::1/64']],
    ['2001:db8::2', ['192.168.7.2', '2001:db8::2'], ['2001:db8:1::1/64', 'fe80::1/64', '169.254.1.2/16']],
    ['169.254.7.2', ['169.254.7.2'], ['169.254.7.1/16']],
    ['fe80::2%eth0', ['fe80::2%eth5'], ['fe80::1/64']],
    ['fd77::2', ['10.42.2.1', 'fd42::2:1', 'fd77::2'], ['10.42.1.1/32', 'fd77::1/64']],
    [null, ['192.168.7.2'], ['fd77::1/64']],
    [null, ['192.168.7.2', 'not an address'], []],
  ];
  for (const [wanted, addresses, own] of cases) {
    const ownAddresses = own.map((range) => ({ link: 'eth0', range }));
    t.equal(chooseEndpoint(addresses, ownAddresses, inside), wanted, `${addresses} from ${own}`);
  }
});

t.test('openNodeKey creates a key only if the file has no valid one', async (t) => {
  const file = path.join(mkdtempSync(path.join(t.testdir({}), 'key-')), 'network/key');
  const key = openNodeKey(file);
  t.same(openNodeKey(file), key);
  t.equal(statSync(file).mode & 0o777, 0o600);
  writeFileSync(file, keyOfNumber(0x11));
  t.equal(
    openNodeKey(file).publicKey,
    'e06Qm75//kTEZaIgA31gjuNYl9Me+XLwf3SJLLD3PxM=',
    '`wg pubkey` prints the same public key',
  );
  writeFileSync(file, '');
  t.not(openNodeKey(file).publicKey, key.publicKey);
  t.match(readFileSync(file, 'utf8'), /^[\w+/]{43}=\n$/);
});
