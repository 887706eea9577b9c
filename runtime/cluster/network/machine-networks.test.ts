import type { NetworkInterfaceInfo } from 'node:os';
import t from 'tap';
import { networksOf } from './machine-networks.ts';

const routes = `Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT
eth0\t00000000\t010200C0\t0003\t0\t0\t0\t00000000\t0\t0\t0
eth0\t000200C0\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0
eth0\t0000640A\t010200C0\t0003\t0\t0\t0\t0000FFFF\t0\t0\t0
*\t00012A0A\t00000000\t0200\t0\t0\t4096\t00FFFFFF\t0\t0\t0
lo\t0000600A\t00000000\t0001\t0\t0\t0\t0000F0FF\t0\t0\t0
wg0\t00022A0A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0
pod0123456789a\t07012A0A\t00000000\t0005\t0\t0\t0\tFFFFFFFF\t0\t0\t0
`;

t.test('networksOf returns networks on links and behind routers, except those of the cluster', async (t) => {
  const info = (cidr: string, internal = false) =>
    ({ address: cidr.split('/')[0], cidr, internal }) as NetworkInterfaceInfo;
  const interfaces = {
    lo: [info('127.0.0.1/8', true), info('10.42.1.1/32', true)],
    eth0: [info('192.0.2.7/24'), info('fe80::1/64')],
    'eth0.5': [info('172.16.5.1/20')],
    trivet0: [info('10.99.0.1/16')],
  };
  t.same(networksOf(interfaces, routes), ['10.100.0.0/16', '172.16.0.0/20', '192.0.2.0/24']);
  t.ok(
    networksOf({ wg0: [info('10.99.0.1/16')] }, routes).includes('10.42.2.0/24'),
    'a VPN named wg0 counts',
  );
  t.same(
    networksOf(interfaces, ''),
    ['172.16.0.0/20', '192.0.2.0/24'],
    'without the file of routes, only networks on links are returned',
  );
});
