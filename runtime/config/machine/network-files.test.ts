import { readFileSync } from 'node:fs';
import t from 'tap';
import { machineSettingsPaths, networkFiles, timeFiles } from './network-files.ts';
import { networkSchema } from './network-schema.ts';

const filesOf = (network: unknown): Map<string, string> =>
  new Map(networkFiles(networkSchema.parse(network)).map(({ path, content }) => [path, content]));

t.test('networkFiles writes no files for a recipe without network settings', async (t) => {
  t.same(networkFiles(networkSchema.parse({})), []);
  t.same(timeFiles([]), []);
});

t.test('networkFiles gives fixed addresses to a link', async (t) => {
  const files = filesOf({
    interfaces: [
      {
        name: 'eth0',
        dhcp: false,
        gateway: '192.0.2.1',
        addresses: ['192.0.2.11/24', '2001:db8::11/64'],
      },
    ],
  });
  t.same([...files.keys()], ['/usr/lib/systemd/network/10-recipe-1.network']);
  t.equal(
    files.get('/usr/lib/systemd/network/10-recipe-1.network'),
    `[Match]
Name=eth0

[Network]
DHCP=no
LinkLocalAddressing=ipv6
Address=192.0.2.11/24
Address=2001:db8::11/64
Gateway=192.0.2.1

[Route]
Destination=224.0.0.0/4
Scope=link
`,
  );
});

t.test('networkFiles matches a link by its MAC address, and takes no host name from DHCP', async (t) => {
  const files = filesOf({ interfaces: [{ mac: '02:00:5e:00:53:01' }] });
  t.equal(
    files.get('/usr/lib/systemd/network/10-recipe-1.network'),
    `[Match]
MACAddress=02:00:5e:00:53:01

[Network]
DHCP=yes
LinkLocalAddressing=ipv6

[Route]
Destination=224.0.0.0/4
Scope=link

[DHCPv4]
UseHostname=no
ClientIdentifier=mac
UseMTU=yes
`,
  );
});

t.test(
  'networkFiles writes GatewayOnLink for a gateway outside of the machine’s network, but not for a link-local one',
  async (t) => {
    const path = '/usr/lib/systemd/network/10-recipe-1.network';
    const single = { name: 'eth0', dhcp: false, addresses: ['192.0.2.7/32'], gateway: '198.51.100.1' };
    t.match(
      filesOf({ interfaces: [single] }).get(path),
      'Address=192.0.2.7/32\n\n[Route]\nGateway=198.51.100.1\nGatewayOnLink=yes\n\n[Route]\nDestination=224.0.0.0/4\n',
    );
    const usual = { name: 'eth0', dhcp: false, addresses: ['2001:db8::7/128'], gateway: 'fe80::1' };
    t.match(
      filesOf({ interfaces: [usual] }).get(path),
      'Address=2001:db8::7/128\nGateway=fe80::1\n\n[Route]\nDest',
    );
  },
);

t.test('networkFiles and 20-ethernet.network use the packet size (MTU) that DHCP gives', async (t) => {
  const wifi = { country: 'DE', networks: [{ ssid: 'home' }] };
  const files = filesOf({ interfaces: [{ name: 'eth1', vlans: [{ id: 42 }] }], wifi });
  const written = [...files].filter(([path]) => path.endsWith('.network'));
  const shipped = readFileSync(
    new URL('../../../image/builder/units/network/20-ethernet.network', import.meta.url),
    'utf8',
  );
  t.equal(written.length, 3);
  for (const [path, text] of [...written, ['20-ethernet.network', shipped] as const])
    t.match(text, /\[DHCPv4\]\n[^[]*^UseMTU=yes$/m, path);
});

t.test('networkFiles creates a VLAN’s device and attaches it to its link', async (t) => {
  const files = filesOf({
    interfaces: [{ name: 'eth1', vlans: [{ id: 42, dhcp: false, addresses: ['192.0.2.42/28'] }] }],
  });
  const directory = '/usr/lib/systemd/network';
  t.same(
    [...files.keys()],
    [`${directory}/10-recipe-1.network`, `${directory}/10-eth1.42.netdev`, `${directory}/10-eth1.42.network`],
  );
  t.match(files.get(`${directory}/10-recipe-1.network`), /\[Network\][^[]*\nVLAN=eth1\.42\n/);
  t.equal(
    files.get(`${directory}/10-eth1.42.netdev`),
    '[NetDev]\nName=eth1.42\nKind=vlan\n\n[VLAN]\nId=42\n',
  );
  t.match(
    files.get(`${directory}/10-eth1.42.network`),
    /^\[Match\]\nName=eth1\.42\n[\s\S]*\nAddress=192\.0\.2\.42\/28\n/,
  );
});

t.test('networkFiles numbers the files of the links in the order of the recipe', async (t) => {
  const files = filesOf({ interfaces: [{ name: 'eth1' }, { name: 'eth0' }] });
  t.match(files.get('/usr/lib/systemd/network/10-recipe-1.network'), 'Name=eth1\n');
  t.match(files.get('/usr/lib/systemd/network/10-recipe-2.network'), 'Name=eth0\n');
});

t.test('networkFiles and timeFiles write the name servers and time servers into drop-ins', async (t) => {
  const files = filesOf({ dns: ['192.0.2.53', '2001:db8::53'] });
  t.same(
    [...files],
    [['/usr/lib/systemd/resolved.conf.d/recipe.conf', '[Resolve]\nDNS=192.0.2.53 2001:db8::53\n']],
  );
  t.same(timeFiles(['time.example.net', '192.0.2.123']), [
    {
      path: '/usr/lib/systemd/timesyncd.conf.d/recipe.conf',
      content: '[Time]\nNTP=time.example.net 192.0.2.123\n',
    },
  ]);
});

t.test('networkFiles writes Wi-Fi passwords unescaped into a file that only root can read', async (t) => {
  const networks = [{ ssid: 'home "2"', password: 'pass"wo\\rd' }, { ssid: 'open' }];
  const files = networkFiles(networkSchema.parse({ wifi: { country: 'DE', networks } }));
  const secrets = files.find(({ path }) => path.endsWith('wpa_supplicant-wlan0.conf'));
  t.equal(secrets?.mode, 0o600);
  t.equal(
    secrets?.content,
    `country=DE
network={
\tssid=686f6d6520223222
\tpsk="pass"wo\\rd"
}
network={
\tssid=6f70656e
\tkey_mgmt=NONE
}
`,
  );
  const link = files.find(({ path }) => path.endsWith('10-wifi.network'));
  t.match(link?.content, /^\[Match\]\nName=wlan0\n\n\[Network\]\nDHCP=yes\n/);
});

t.test('the files of a machine override those of its image', async (t) => {
  const network = networkSchema.parse({
    interfaces: [{ name: 'eth0', vlans: [{ id: 20 }] }],
    dns: ['192.0.2.53'],
    wifi: { networks: [{ ssid: 'shop', password: 'long enough' }] },
  });
  const [image, machine] = [networkFiles(network), networkFiles(network, machineSettingsPaths)];
  const nameOf = (file: string): string => file.replace(/^.*\//, '');
  const [first = '', ...others] = machine.map(({ path }) => path);
  t.equal(first, '/run/systemd/network/05-machine-1.network');
  t.ok(nameOf(first) < nameOf(image[0]!.path), 'systemd-networkd uses the first file that matches the link');
  t.same(others, [
    '/run/systemd/network/10-eth0.20.netdev',
    '/run/systemd/network/10-eth0.20.network',
    '/run/systemd/resolved.conf.d/recipe.conf',
    '/run/trivet/wifi.conf',
    '/run/systemd/network/10-wifi.network',
  ]);
  t.same(
    others.filter((file) => !file.endsWith('wifi.conf')).map(nameOf),
    image.slice(1).flatMap(({ path }) => (path.startsWith('/etc') ? [] : [nameOf(path)])),
    'a file in /run hides the file with the same name in /usr/lib',
  );
  t.match(
    machine.find(({ path }) => path.endsWith('wifi.conf'))?.content,
    /^network=\{/,
    'the Wi-Fi settings of a machine need no country',
  );
});
