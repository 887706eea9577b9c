import t from 'tap';
import { readSettings, settingsFiles } from './read-settings.ts';

function filesOf(network: string): Record<string, string> {
  const files = settingsFiles(readSettings(`network: { ${network} }`, 'machine.yaml').settings);
  return Object.fromEntries(files.map(({ path, content }) => [path.split('/').at(-1), content]));
}

t.test('a bond takes its cards from their own entries, from patterns and from the image', async (t) => {
  const files = filesOf(`interfaces: [{ name: eth0, addresses: [192.0.2.11/24] }, { name: eth* }],
    bonds: [{ name: bond0, links: [eth0, eth1], addresses: [192.0.2.11/24], vlans: [{ id: 20 }] }]`);
  const [first = ''] = Object.keys(files).sort();
  t.match(files[first], /Name=eth0 eth1\n.*Bond=bond0/s);
  t.match(files['05-machine-0-bond0.network'], 'VLAN=bond0.20\nAddress=192.0.2.11/24');
  t.equal(files['05-machine-1.network'], undefined);
  t.equal(files['10-recipe-0-bond0-cards.network'], '');
});

t.test('a bond can use LACP and MAC addresses', async (t) => {
  const files = filesOf(
    'bonds: [{ name: bond1, mode: 802.3ad, mac: 02:00:5e:00:53:09, links: [02:00:5e:00:53:01] }]',
  );
  t.match(files['10-bond1.netdev'], /MACAddress=02:00:5e:00:53:09.*Mode=802.3ad/s);
  t.match(files['05-machine-0-bond1-cards.network'], 'PermanentMACAddress=02:00:5e:00:53:01');
});

t.test('a link gets routes, and an MTU that DHCP does not change', async (t) => {
  const [file] = Object.values(
    filesOf(`interfaces: [{ name: eth0, mtu: 1400, addresses: [192.0.2.11/24],
    routes: [{ to: 0.0.0.0/0, via: 192.0.2.1, metric: 0 }, { to: "2001:db8::/64" }] }]`),
  );
  t.match(file, '[Link]\nMTUBytes=1400');
  t.notMatch(file, 'UseMTU=yes');
  t.match(file, 'Destination=0.0.0.0/0\nGateway=192.0.2.1\nMetric=0');
  t.match(file, 'Destination=2001:db8::/64\nScope=link');
});

t.test('faults name the field and the correction', async (t) => {
  const link = (fields: string) => `network: { interfaces: [{ name: eth0, ${fields} }] }`;
  const bond = (links: string) => `network: { bonds: [{ name: bond0, links: [${links}] }] }`;
  for (const [text, message] of [
    [link('routes: [{ to: 198.51.100.7/24 }]'), /routes\[0\]\.to.*write 198\.51\.100\.0\/24/],
    [link('routes: [{ to: default }]'), /0\.0\.0\.0\/0/],
    [link('routes: [{ to: "::/0", via: 192.0.2.1 }]'), /via.*must be an IPv6 address/],
    [link('mtu: 500'), /mtu.*1280/],
    [link('vlans: [{ id: 2, mtu: 9000 }]'), /above the MTU of eth0/],
    [bond('eth0, eth0'), /links\[1\].*in a bond already/],
    [bond('eth*'), /full names/],
    ['node: { syslog: { server: 192.0.2.14 } }', /syslog\.server.*tcp:\/\//],
    ['node: { syslog: { server: "tcp://logs:70000" } }', /syslog\.server/],
    ['node: { syslog: { server: "tls://logs", ca: ca.pem } }', /syslog\.ca.*PEM/],
  ] as const)
    t.throws(() => readSettings(text, 'machine.yaml'), message, text);
});
