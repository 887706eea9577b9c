import { readFileSync } from 'node:fs';
import t from 'tap';
import { parse } from 'yaml';
import { configSchema } from '../../../runtime/config/schema.ts';
import { parseRecipe } from '../recipe/parse.ts';
import { describeImage } from './image-description.ts';
import { derivedUuid, planImage } from './plan.ts';

const operatorKey =
  'MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEn11DAC7XhdjaLkxq/KtROEpiQhLuc1zDJivLDNkCfOVjde/J+fi7yPQ4maCYknInwsUtQeujmIVbclFlNXc3ug==';

const recipe = `name: edge
architecture: x86_64
target: cloud
packages: [zlib1g, chrony]
kernel: { commandLine: " mitigations=off " }
cluster:
  name: lab
  secret: 0123456789abcdef
agent:
  discovery: { addresses: [192.0.2.11] }
`;

t.test('planImage names the image by recipe and version, and sorts the extra packages', async (t) => {
  const plan = planImage(parseRecipe(recipe, 'r.yaml'), '9.9');
  t.equal(plan.fileName, 'trivet-edge-9.9');
  t.equal(planImage(parseRecipe(`${recipe}version: "1.2"\n`, 'r.yaml'), '9.9').fileName, 'trivet-edge-1.2');
  t.same(plan.extraPackages, ['chrony', 'zlib1g'], 'the extra packages are sorted');
});

t.test(
  'planImage makes a configuration that the agent accepts, containing only what the recipe sets',
  async (t) => {
    const plan = planImage(parseRecipe(recipe, 'r.yaml'), '9.9');
    const configuration = parse(plan.configuration);
    t.same(configuration, {
      cluster: { name: 'lab', secret: '0123456789abcdef' },
      discovery: { addresses: ['192.0.2.11'] },
    });
    t.ok(configSchema.safeParse(configuration).success);
  },
);

t.test('planImage writes consoles, then the target’s kernel options, then the recipe’s', async (t) => {
  const { commandLine } = planImage(parseRecipe(recipe, 'r.yaml'), '9.9');
  const consoles = commandLine.split(' ').filter((word) => word.startsWith('console='));
  t.same(consoles, ['console=tty0', 'console=ttyS0']);
  t.match(commandLine, / panic=10 oops=panic .* mitigations=off$/);
  t.match(
    commandLine,
    ' nvme_core.io_timeout=4294967295 ',
    'the kernel waits for a network disk that stalls',
  );
  const generic = recipe.replace('target: cloud', 'target: generic');
  t.notMatch(planImage(parseRecipe(generic, 'r.yaml'), '9.9').commandLine, 'nvme_core');
});

t.test('planImage reserves room for a slot’s hash tree', async (t) => {
  for (const [slot, verity] of [
    ['64M', 2],
    ['192M', 3],
    ['2G', 22],
  ] as const) {
    const plan = planImage(parseRecipe(`${recipe}sizes: { slot: ${slot} }\n`, 'r.yaml'), '9.9');
    t.equal(plan.verityBytes, verity * 2 ** 20, slot);
  }
});

t.test('planImage lets the agent open only the consoles that the recipe names', async (t) => {
  const withConsole = recipe.replace('agent:\n', 'agent:\n  admin: { consoles: [/dev/hvc0, /dev/ttyS1] }\n');
  const dropIns = (text: string) =>
    planImage(parseRecipe(text, 'r.yaml'), '9.9').settings.filter(({ path }) =>
      path.includes('trivet.service.d/'),
    );
  t.match(dropIns(withConsole), [
    { content: '[Service]\nDeviceAllow=/dev/hvc0 rw\nDeviceAllow=/dev/ttyS1 rw\n' },
  ]);
  t.same(dropIns(recipe), []);
});

t.test('planImage returns the same plan for the same recipe', async (t) => {
  t.same(planImage(parseRecipe(recipe, 'r.yaml'), '9.9'), planImage(parseRecipe(recipe, 'r.yaml'), '9.9'));
});

t.test('derivedUuid returns a UUID of version 8 that depends only on the text', async (t) => {
  t.match(derivedUuid('a'), /^[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-8[0-9a-f]{3}-[0-9a-f]{12}$/);
  t.equal(derivedUuid('a'), derivedUuid('a'));
  t.not(derivedUuid('a'), derivedUuid('b'));
});

t.test('planImage writes the recipe’s system settings', async (t) => {
  const more = `hostname: edge-{id}
time: { servers: [time.example.net] }
data: { maxSize: 4G }
network: { dns: [192.0.2.53] }
`;
  const { settings } = planImage(parseRecipe(`${recipe}${more}`, 'r.yaml'), '9.9');
  t.same(Object.fromEntries(settings.map(({ path, content }) => [path, content])), {
    '/usr/lib/trivet/hostname': 'edge-{id}\n',
    '/usr/lib/systemd/timesyncd.conf.d/recipe.conf': '[Time]\nNTP=time.example.net\n',
    '/usr/lib/systemd/resolved.conf.d/recipe.conf': '[Resolve]\nDNS=192.0.2.53\n',
    '/usr/lib/repart.d/50-data.conf.d/recipe.conf': `[Partition]\nSizeMaxBytes=${4 * 2 ** 30}\n`,
  });
  const plain = planImage(parseRecipe(recipe, 'r.yaml'), '9.9').settings;
  t.same(plain, [{ path: '/usr/lib/trivet/hostname', content: 'trivet-{id}\n' }]);
});

t.test('planImage adds the architecture to the name if the recipe has several', async (t) => {
  const both = recipe
    .replace('architecture: x86_64', 'architecture: [x86_64, arm64]')
    .replace('target: cloud', 'target: generic');
  const parsed = parseRecipe(both, 'r.yaml');
  t.equal(planImage(parsed, '1', 'arm64').fileName, 'trivet-edge-arm64-1');
  t.equal(
    planImage(parsed, '1').name,
    'edge-x86_64',
    'an update for one architecture must not be installable on the other',
  );
  t.same(planImage(parsed, '1', 'arm64').architecture.name, 'arm64');
});

t.test('planImage adds packages, modules and links for Wi-Fi only if the recipe uses it', async (t) => {
  const pi = recipe
    .replace('architecture: x86_64', 'architecture: arm64')
    .replace('target: cloud', 'target: raspberry-pi');
  const wifi = 'network: { wifi: { country: DE, networks: [{ ssid: home }] } }\n';
  const plan = planImage(parseRecipe(`${pi}${wifi}`, 'r.yaml'), '1');
  t.ok(plan.extraPackages.includes('wpasupplicant'));
  t.ok(plan.extraModules.includes('brcmfmac-wcc'), 'the driver requests this module by name');
  t.match(JSON.stringify(plan), /wlan0\.conf\\nRestart=always/, 'wpa_supplicant is restarted');
  t.match(JSON.stringify(plan), 'options brcmfmac feature_disable=0x82000');
  t.same(
    plan.links.map(({ path }) => path.split('/').slice(-2).join('/')),
    [
      'multi-user.target.wants/trivet-card-names.service',
      'firmware/regulatory.db',
      'firmware/regulatory.db.p7s',
      'sys-subsystem-net-devices-wlan0.device.wants/wpa_supplicant@wlan0.service',
    ],
  );
  t.same(plan.components, ['main', 'non-free-firmware']);
  const without = planImage(parseRecipe(pi, 'r.yaml'), '1');
  t.notOk(without.extraPackages.includes('wpasupplicant'));
  t.same(without.links, plan.links.slice(0, 1));
});

t.test('planImage adds packages and operators for encrypted data only if the recipe uses it', async (t) => {
  const text = `${recipe}operators: [{ name: ada, key: ${operatorKey} }]\n`;
  const plain = planImage(parseRecipe(text, 'r.yaml'), '1');
  const encrypted = planImage(parseRecipe(`${text}data: { encrypt: tpm2 }\n`, 'r.yaml'), '1');
  t.equal(encrypted.dataEncryption, 'tpm2');
  t.notOk(
    Object.hasOwn(plain, 'dataEncryption'),
    'the field is absent without encryption, because every field of the plan changes the UUID of the root',
  );
  const added = encrypted.basePackages.filter((name) => !plain.basePackages.includes(name));
  t.same(added.slice(0, 2), ['systemd-cryptsetup', 'cryptsetup-bin']);
  t.ok(added.slice(2).every((name) => name.startsWith('libtss2-')));
  const list = encrypted.settings.find(({ path }) => path === '/usr/lib/trivet/recovery-operators.json');
  t.same(JSON.parse(list!.content), [{ name: 'ada', key: operatorKey }]);
  t.equal(encrypted.settings.length, plain.settings.length + 1);
});

t.test('describeImage names the update source only if the recipe has one', async (t) => {
  const updateRoot = { signed: '{}', signatures: [{ key: 'ab', signature: 'cd' }] };
  const keys = { kind: 'operator', publicKeyPem: 'PEM', updateRoot } as const;
  const describe = (more: string): Record<string, unknown> =>
    JSON.parse(describeImage(planImage(parseRecipe(`${recipe}${more}`, 'r.yaml'), '9.9'), keys));
  const updateFields = (more: string): unknown[] => {
    const { updateSource, updateRoot, updateChannel } = describe(more);
    return [updateSource, updateRoot, updateChannel];
  };
  t.same(updateFields(''), [undefined, undefined, undefined]);
  const source = 'https://updates.example/kitchen/';
  t.same(updateFields(`update: { source: "${source}" }\n`), [source, updateRoot, 'stable']);
  t.equal(updateFields(`update: { source: "${source}", channel: beta }\n`)[2], 'beta');
  t.throws(() => describe('update: { channel: Beta }\n'), { message: /lower-case letters/ });
});

t.test('planImage applies module sets, sysctls and the settings of the node', async (t) => {
  const planOf = (more: string) =>
    planImage(parseRecipe(`name: a\narchitecture: arm64\ntarget: cloud\n${more}`, 'r.yaml'), '1');
  const planned = planOf(
    'kernel: { moduleSets: [iscsi], sysctls: { vm.swappiness: 1 } }\nnode: { maxPods: 9 }',
  );
  t.ok(planned.extraModules.includes('iscsi_tcp'));
  t.match(planned.settings.map(({ content }) => content).join(), /-vm\.swappiness = 1.*--all iscsi_tcp/s);
  t.match(planned.configuration, 'maxPods: 9');
  t.throws(() => planOf('kernel: { moduleSets: [graphics] }'), { message: /set kernel\.flavour to "full"/ });
  t.ok(planOf('kernel: { moduleSets: [graphics], flavour: full }').extraModules.includes('v3d'));
});

t.test('planImage passes the settings of the API to the agent, and the proxy to its units', async (t) => {
  const more = '  api: { names: [k.example.net] }\nproxy: { https: "http://p.test:3128", no: [.corp] }\n';
  const { configuration, settings } = planImage(parseRecipe(recipe + more, 'r.yaml'), '9.9');
  t.same(configSchema.parse(parse(configuration)).api.names, ['k.example.net']);
  const file = settings.find(({ path }) => path.endsWith('proxy.env'));
  t.match(file?.content, /^HTTPS_PROXY=http:\/\/p\.test:3128\nNO_PROXY=localhost,.*,\.corp\n$/);
  for (const unit of ['trivet', 'containerd'])
    t.match(
      readFileSync(new URL(`../units/system/${unit}.service`, import.meta.url), 'utf8'),
      `EnvironmentFile=-${file?.path}\nEnvironmentFile=-/run/trivet/proxy.env\n`,
    );
});

t.test('planImage takes the kernel of backports, and firmware, as the recipe says', async (t) => {
  const planOf = (lines: string) =>
    planImage(parseRecipe(`name: pc\narchitecture: arm64\n${lines}`, 'r.yaml'), '1');
  const newer = planOf('target: generic\nkernel: { backports: true }');
  t.ok(newer.basePackages.includes('linux-image-arm64/trixie-backports'));
  t.ok(newer.firmwarePackages.includes('firmware-realtek'));
  t.strictSame(planOf('target: generic\nkernel: { firmware: false }').firmwarePackages, []);
  t.throws(() => planOf('target: raspberry-pi\nkernel: { backports: true }'), /stable kernel/);
  t.throws(
    () => planOf('target: raspberry-pi-5\nkernel: { backports: false }'),
    /only the kernel of backports/,
  );
});
