import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import type { PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { readMachineDns } from './machine-dns.ts';
import { podDns } from './pod-dns.ts';

const machine = { servers: ['192.0.2.53'], searches: ['example.com'], options: ['edns0'] };
const cluster = {
  servers: ['10.96.0.10'],
  searches: ['shop.svc.cluster.local', 'svc.cluster.local', 'cluster.local', 'example.com'],
  options: ['ndots:5'],
};

t.test('podDns follows the policy of the pod', async (t) => {
  const dnsConfig = {
    nameservers: ['192.0.2.1'],
    searches: ['own.example'],
    options: [{ name: 'ndots', value: '2' }, { name: 'rotate' }],
  };
  const own = { servers: ['192.0.2.1'], searches: ['own.example'], options: ['ndots:2', 'rotate'] };
  const cases: readonly (readonly [Partial<PodSpec>, object])[] = [
    [{}, cluster],
    [{ hostNetwork: true }, machine],
    [{ dnsPolicy: 'ClusterFirstWithHostNet', hostNetwork: true }, cluster],
    [{ dnsPolicy: 'Default' }, machine],
    [{ dnsPolicy: 'None', dnsConfig }, own],
    [
      { dnsConfig },
      {
        servers: [...cluster.servers, ...own.servers],
        searches: [...cluster.searches, ...own.searches],
        options: own.options,
      },
    ],
  ];
  for (const [spec, wanted] of cases)
    t.same(podDns({ containers: [], ...spec }, 'shop', machine, '10.96.0.10'), wanted, JSON.stringify(spec));
});

t.test('readMachineDns reads the file of systemd-resolved', async (t) => {
  const file = path.join(t.testdir({}), 'resolv.conf');
  t.same(readMachineDns([file]), { servers: [], searches: [], options: [] });
  writeFileSync(
    file,
    '# comment\nnameserver 192.0.2.53\nnameserver fe80::1%eth0\nsearch .\noptions edns0 trust-ad\n',
  );
  t.same(readMachineDns([file]), {
    servers: ['192.0.2.53', 'fe80::1%eth0'],
    searches: [],
    options: ['edns0', 'trust-ad'],
  });
});

t.test('a machine without systemd-resolved has name servers for pods', async (t) => {
  const directory = t.testdir({ empty: '', etc: 'search old\ndomain lan # DHCP\nnameserver 127.0.0.1\n' });
  const found = readMachineDns(['missing', 'empty', 'etc'].map((name) => path.join(directory, name)));
  t.same(found, { servers: ['127.0.0.1'], searches: ['lan'], options: [] });
  const serversOf = (hostNetwork: boolean) =>
    podDns({ containers: [], dnsPolicy: 'Default', hostNetwork }, 'shop', found, '10.96.0.10').servers;
  t.same([serversOf(true), serversOf(false)], [['127.0.0.1'], ['10.96.0.10']]);
});
