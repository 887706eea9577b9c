import t from 'tap';
import { BuildError } from '../../base/build-error.ts';
import { parseRecipe } from './parse.ts';

/** Returns the faults of a recipe with these fields. */
function faultsOf(fields: string, target = 'cloud'): string[] {
  const head = `name: edge\narchitecture: ${target === 'raspberry-pi' ? 'arm64' : 'x86_64'}\ntarget: ${target}\n`;
  try {
    parseRecipe(head + fields, 'r.yaml');
  } catch (error) {
    if (!(error instanceof BuildError)) throw error;
    return error.message.split('\n').filter((line) => line.startsWith('r.yaml'));
  }
  return [];
}

const links = (...entries: readonly string[]): string => `network: { interfaces: [${entries.join(', ')}] }`;

t.test('parseRecipe reports each conflict between fields once, with its field and line', async (t) => {
  const cases: readonly (readonly [string, RegExp, string?])[] = [
    [links('{ name: eth0, dhcp: false }'), /interfaces\[0\]: has no address/],
    [links('{ name: eth0, vlans: [{ id: 7, dhcp: false }] }'), /interfaces\[0\]\.vlans\[0\]: has no address/],
    [
      links('{ name: eth0, dhcp: false, addresses: ["2001:db8::1/64"], gateway: 192.0.2.1 }'),
      /gateway: is an IPv4 address, but the link has no address of this IP version/,
    ],
    [
      links('{ name: eth0, addresses: [192.0.2.1/24], gateway: 192.0.2.1 }'),
      /gateway: is an address of the machine/,
    ],
    [
      links('{ name: eth0, addresses: [192.0.2.0/24] }'),
      /is the address of the network, .* possible one is 192\.0\.2\.1$/,
    ],
    [links('{ name: eth0, addresses: [192.0.2.127/25] }'), /is the network's broadcast address/],
    [links('{ name: eth0 }', '{ name: eth0 }'), /interfaces\[1\]: eth0 has an entry already/],
    [
      links('{ name: eth0, addresses: [192.0.2.1/24] }', '{ name: eth1, addresses: [192.0.2.1/25] }'),
      /interfaces\[1\]\.addresses\[0\]: 192\.0\.2\.1 is given twice/,
    ],
    [links('{ name: eth0, vlans: [{ id: 7 }, { id: 7 }] }'), /vlans\[1\]\.id: the VLAN 7 is listed twice/],
    [
      links('{ name: enp101s0f0np0, vlans: [{ id: 100 }] }'),
      /would be called enp101s0f0np0\.100, but a name can have 15 /,
    ],
    ['secureBoot: shim\ndata: { encrypt: tpm2 }', /secureBoot: shim also starts Debian’s kernels/],
    ['secureBoot: shim', /secureBoot: the target raspberry-pi has no Secure Boot/, 'raspberry-pi'],
    ['data: { maxSize: 64M }', /data\.maxSize: must be at least 128M/],
    ['kernel: { flavour: cloud }', /the cloud kernel has no drivers for the target generic/, 'generic'],
    [
      'files: [{ path: /etc/a, content: x }, { path: /etc/a, content: y }]',
      /files\[1\]\.path: \/etc\/a is listed twice/,
    ],
    [
      'files: [{ path: /etc/a, content: x }, { path: /etc/a/b, content: y }]',
      /files\[1\]\.path: lies in \/etc\/a/,
    ],
    [
      'images: [{ name: web, archive: a }, { name: web, archive: b }]',
      /images\[1\]\.name: .* has the name web/,
    ],
    ['images: [{ name: pause, archive: a }]', /images\[0\]\.name: is the name of a built-in image/],
    [
      'images: [{ name: web }]',
      /images\[0\]: needs exactly one of "pull", "from", "node", "debian", "build" and "archive"/,
    ],
    ['images: [{ name: web, debian: [nginx] }]', /images\[0\]: needs "command"/],
    [
      'images: [{ name: web, archive: a, user: "1" }]',
      /images\[0\]\.user: is only for images with "debian", "from" or "node"/,
    ],
    [
      'images: [{ name: web, archive: a, reference: "Shop:1" }]',
      /images\[0\]\.reference: must be the name of an image/,
    ],
    ['agent: { peers: { port: 6443 } }', /peers and api cannot both listen on port 6443/],
    [
      'agent: { datastore: { electionMilliseconds: 150 } }',
      /agent\.datastore\.electionMilliseconds: must be at least/,
    ],
  ];
  for (const [fields, message, target] of cases) {
    const faults = faultsOf(fields, target);
    t.equal(faults.length, 1, fields);
    t.match(faults[0], message);
    t.match(faults[0], /^r\.yaml, line 4: /);
  }
});

t.test('parseRecipe accepts networks of one or two addresses, and a link that has only VLANs', async (t) => {
  for (const link of [
    '{ name: eth0, dhcp: false, addresses: [192.0.2.7/32], gateway: 198.51.100.1 }',
    '{ name: eth0, dhcp: false, addresses: [192.0.2.6/31], gateway: 192.0.2.7 }',
    '{ name: eth0, dhcp: false, addresses: ["2001:db8::7/128"], gateway: "fe80::1" }',
    '{ name: eth0, dhcp: false, vlans: [{ id: 7 }] }',
  ])
    t.same(faultsOf(links(link)), [], link);
});

t.test('parseRecipe gives only the most useful message if a value breaks several rules', async (t) => {
  t.match(faultsOf('hostname: edge.example.net'), [
    /hostname: must be lower-case letters, digits and hyphens/,
  ]);
  t.equal(faultsOf('hostname: edge.example.net').length, 1);
  t.match(faultsOf('hostname: "a{id}{id}"'), [/hostname: may contain \{id\} once/]);
  t.same(faultsOf('hostname: "{id}-edge"'), []);
  t.match(faultsOf('agent: { roles: { voters: 8 } }'), [/agent\.roles\.voters: must be at most 7/]);
});

t.test('parseRecipe accepts Wi-Fi names of 1 to 32 bytes, and a key instead of a password', async (t) => {
  const wifi = (fields: string): string => `network: { wifi: { country: DE, networks: [{ ${fields} }] } }`;
  for (const fields of ['ssid: Café', 'ssid: "家"', `ssid: a, password: ${'0a'.repeat(32)}`])
    t.same(faultsOf(wifi(fields), 'raspberry-pi'), [], fields);
  t.match(faultsOf(wifi(`ssid: ${'é'.repeat(17)}`), 'raspberry-pi'), [/ssid: must be 1 to 32 bytes/]);
});

t.test(
  'a recipe with credentials for its proxy is refused, and the message does not show them',
  async (t) => {
    t.match(faultsOf('proxy: { https: "http://a:hidden@p" }'), [
      /proxy\.https: must have no user .* flash --proxy/,
    ]);
    for (const value of ['{ https: "http://a:hidden@p" }', '{ http: "a:hidden@p" }', 'a:hidden@p'])
      t.match(faultsOf(`proxy: ${value}`).join(), /^(?!.*hidden).*proxy/s);
  },
);

t.test('the settings of the API belong below "agent", and are checked against the other ports', async (t) => {
  t.match(faultsOf('api: { names: [k.example.net] }'), [/write "agent\.api" instead/]);
  t.match(faultsOf('agent: { api: { port: 7443 } }'), [/agent\.api\.port: peers and api cannot both/]);
});
