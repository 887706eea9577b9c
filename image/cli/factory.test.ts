import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { parse } from 'yaml';
import { readClaim } from '../../runtime/cluster/vouchers/format/manifest.ts';
import { parseVoucher } from '../../runtime/cluster/vouchers/format/voucher.ts';
import { checkPartialConfig } from '../../runtime/config/partial.ts';
import { withoutSecrets } from '../../runtime/config/without-secrets.ts';
import type { Output } from '../../runtime/testing/command.ts';
import { builderCommand } from '../../runtime/testing/commands.ts';

t.setTimeout(600_000);

const head = 'architecture: x86_64\ntarget: generic\n';
const older = `k1.${'A'.repeat(43)}`;
const recipes = {
  'site.yaml': `name: site\n${head}cluster:\n  name: edge\n  secret: "0123456789012345"\n  weight: 3\n  enrolment: { nodes: 9, vouchers: [${older}] }\n`,
  'image.yaml': `name: image\n${head}`,
  'token.yaml': `name: image\n${head}cluster: { name: edge, token: t1-00000000-${'0'.repeat(32)}-${'0'.repeat(32)} }\n`,
  'serials.txt': 'SN,1\nSN "2"\n',
};

/**
 * Makes a directory with the files in `recipes`. The returned function `trivet` runs `trivet factory` there,
 * as a user does.
 */
function stage(t: Test): { readonly at: (...names: string[]) => string; trivet(...words: string[]): Output } {
  const cwd = t.testdir(recipes);
  return {
    at: (...names) => path.join(cwd, ...names),
    trivet: (...words) => builderCommand.with({ cwd }).runSync(['factory', ...words]),
  };
}

t.test(
  'trivet factory batch writes bundles, labels and the signed manifest, and verify accepts them',
  async (t) => {
    const { at, trivet } = stage(t);
    const made = trivet('batch', 'site.yaml', '--serials', 'serials.txt', '--out', 'b1', '--prefix', 'pos');
    t.equal(made.code, 0, made.err);
    t.match(made.out, /^Batch [0-9a-f]{8} for the cluster "edge", 2 devices, in b1:/);
    t.match(made.out, /A new key was made: factory\.key\. Back it up/);
    t.equal(statSync(at('factory.key')).mode & 0o777, 0o600);
    const { devices, key } = JSON.parse(readFileSync(at('b1', 'devices.json'), 'utf8'));
    t.match(devices, [
      { name: 'pos-0001', serial: 'SN,1' },
      { name: 'pos-0002', serial: 'SN "2"' },
    ]);
    for (const { id, name, serial, fingerprint } of devices) {
      const file = at('b1', 'bundles', id, 'trivet.yaml');
      t.equal(statSync(file).mode & 0o777, 0o600);
      const text = readFileSync(file, 'utf8');
      checkPartialConfig(text, file);
      t.equal(withoutSecrets(text).kind, 'taken', 'withoutSecrets can remove the secrets from the bundle');
      const { cluster, node } = parse(text);
      t.has(cluster, { name: 'edge', secret: '0123456789012345', weight: 3 });
      t.same(cluster.enrolment, { nodes: 9, vouchers: [older, key] });
      t.same(node, { name });
      t.match(parseVoucher(cluster.voucher), {
        id,
        name,
        serial,
        fingerprint,
        cluster: 'edge',
        kind: 'device',
      });
      const secret = cluster.voucher.split('.').at(-1);
      for (const other of ['devices.json', 'devices.csv', 'manifest.json', `labels/${id}.svg`])
        t.notOk(
          readFileSync(at('b1', other), 'utf8').includes(secret),
          `${other} does not contain the voucher's secret`,
        );
    }
    const [first] = devices;
    t.equal(
      readFileSync(at('b1', 'devices.csv'), 'utf8').split('\r\n')[1],
      `${first.id},pos-0001,"SN,1",${first.fingerprint}`,
    );
    t.match(readClaim(readFileSync(at('b1', 'claim.json'), 'utf8')), {
      manifest: { cluster: 'edge', devices },
    });
    t.equal(statSync(at('b1', 'claim.json')).mode & 0o777, 0o600);
    const verified = trivet('verify', 'b1', '--key', 'factory.pub');
    t.equal(verified.code, 0, verified.err);
    t.match(verified.out, /^b1 is in order: batch [0-9a-f]{8} for the cluster "edge", 2 devices/);
    const sums = [
      'pkeyutl',
      '-verify',
      '-pubin',
      '-inkey',
      'factory.pub',
      '-rawin',
      '-in',
      'b1/manifest.json',
    ];
    const openssl = spawnSync('openssl', [...sums, '-sigfile', 'b1/manifest.json.sig'], { cwd: at() });
    t.equal(openssl.status, 0, 'OpenSSL accepts the signature of the manifest');
  },
);

t.test('trivet factory batch --machines gives each device its own settings', async (t) => {
  const { at, trivet } = stage(t);
  writeFileSync(at('shops.csv'), 'name;address;gateway\nshop-1;192.0.2.11/24;192.0.2.1\nshop-2;;\n');
  const made = trivet('batch', 'site.yaml', '--machines', 'shops.csv', '--out', 'b1');
  t.equal(made.code, 0, made.err);
  const { devices } = JSON.parse(readFileSync(at('b1', 'devices.json'), 'utf8'));
  const settingsOf = (index: number): unknown => {
    const file = at('b1', 'bundles', devices[index].id, 'machine.yaml');
    t.equal(statSync(file).mode & 0o777, 0o600);
    const { setUp, ...settings } = parse(readFileSync(file, 'utf8'));
    t.match(setUp, { ssid: `setup-shop-${index + 1}`, password: /^\w{4}-\w{4}-\w{4}$/ });
    return settings;
  };
  const link = { name: 'eth0', dhcp: false, addresses: ['192.0.2.11/24'], gateway: '192.0.2.1' };
  t.same(settingsOf(0), { hostname: 'shop-1', network: { interfaces: [link] } });
  t.same(settingsOf(1), { hostname: 'shop-2' });
  t.equal(trivet('verify', 'b1').code, 0);
  writeFileSync(at('b1', 'bundles', devices[1].id, 'machine.yaml'), 'hostname: X\n');
  t.match(trivet('verify', 'b1').err, /machine\.yaml, line 1: hostname: must be lower-case/);
  writeFileSync(at('bad.csv'), 'name;address\nshop-1;192.0.2.11\n');
  const refused = trivet('batch', 'site.yaml', '--machines', 'bad.csv', '--out', 'b2');
  t.match(refused, { code: 1, err: /^trivet: bad\.csv, line 2: address: must be an address with/ });
});

t.test(
  'trivet factory batch overwrites no batch and no file, and signs all batches with the same key',
  async (t) => {
    const { at, trivet } = stage(t);
    const make = (out: string) => trivet('batch', 'site.yaml', '--count', '1', '--out', out, '--json');
    const [one, two] = [JSON.parse(make('b1').out), JSON.parse(make('b2/').out)];
    t.same([one.keyFile.isNew, two.keyFile.isNew], [true, false]);
    t.equal(one.key, two.key);
    t.not(one.batch, two.batch);
    t.not(one.devices[0], two.devices[0]);
    const again = make('b1');
    t.equal(again.code, 1);
    t.match(again.err, /^trivet: b1 exists already, and a batch is never overwritten/);
    const file = make('site.yaml');
    t.equal(file.code, 1);
    t.match(file.err, /site\.yaml exists already/);
    t.same(
      readdirSync(at()).sort(),
      ['.gitignore', 'b1', 'b2', 'factory.key', 'factory.pub', ...Object.keys(recipes)].sort(),
    );
  },
);

t.test(
  'trivet factory verify reports changed, swapped and extra files, secret files that others can read, a wrong key, and a missing batch',
  async (t) => {
    const { at, trivet } = stage(t);
    const { devices, batch } = JSON.parse(
      trivet('batch', 'site.yaml', '--count', '2', '--out', 'good', '--json').out,
    );
    const [a, b] = devices as [string, string];
    trivet('batch', 'site.yaml', '--count', '1', '--out', 'other', '--key', 'other.key');
    const changes: readonly (readonly [string, RegExp])[] = [
      ['manifest.json', /good-0\/manifest\.json cannot be trusted: its signature does not match/],
      ['devices.csv', /devices\.csv does not match the manifest/],
      ['devices.json', /devices\.json does not match the manifest/],
      [`labels/${a}.svg`, /labels\/\S+\.svg does not match the manifest/],
      [`bundles/${a}/trivet.yaml`, /bundles\/\S+\/trivet\.yaml: cluster\.name is not edge/],
      ['claim.json', /claim\.json: its signature does not match/],
    ];
    for (const [i, [file, message]] of changes.entries()) {
      cpSync(at('good'), at(`good-${i}`), { recursive: true });
      const text = readFileSync(at(`good-${i}`, file), 'utf8');
      // Changes the name of the cluster, a digit of a fingerprint, or one square of a QR code.
      const changed = text.replace(/name: edge|[0-9a-f]\\?"|[0-9a-f]\r|1h1v1/, (part) =>
        part.replace('edge', 'edg3').replace(/^[0-9a-f]/, (digit) => (digit === '1' ? '2' : '1')),
      );
      t.not(changed, text, file);
      writeFileSync(at(`good-${i}`, file), changed);
      const { code, err } = trivet('verify', `good-${i}`);
      t.equal(code, 1, file);
      t.match(err, message, file);
    }
    cpSync(at('good', 'bundles', b, 'trivet.yaml'), at('good', 'bundles', a, 'trivet.yaml'));
    cpSync(at('good', 'labels', `${a}.svg`), at('good', 'labels', 'x.svg'));
    chmodSync(at('good', 'bundles', b, 'trivet.yaml'), 0o644);
    const { code, out } = trivet('verify', 'good', '--json');
    t.equal(code, 1);
    t.match(JSON.parse(out), { ok: false, batch });
    t.same(
      JSON.parse(out).problems.sort(),
      [
        `bundles/${a}/trivet.yaml: its voucher belongs to another device (${b})`,
        `bundles/${b}/trivet.yaml can be read by others: chmod 600`,
        'labels/x.svg belongs to no device of this batch',
      ].sort(),
    );
    t.match(trivet('verify', 'other', '--key', 'factory.key').err, /not signed with the given key/);
    t.match(trivet('verify', 'absent').err, /^trivet: absent is not a batch/);
  },
);

t.test(
  'trivet factory refuses wrong usage, unsuitable recipes, invalid keys and missing files',
  async (t) => {
    const { at, trivet } = stage(t);
    writeFileSync(at('rsa.key'), 'no key');
    for (const [words, exitCode, message] of [
      [
        ['frob'],
        2,
        /^trivet: trivet factory frob: there is no such action; use batch RECIPE, install DIRECTORY or verify DIRECTORY\.\n$/,
      ],
      [['batch'], 2, /^trivet: trivet factory batch needs a recipe\.\n$/],
      [['batch', 'site.yaml', '--count', '1'], 2, /needs --out DIR/],
      [['batch', 'site.yaml', '--out', 'x'], 2, /How many devices\?/],
      [['batch', 'site.yaml', '--out', 'x', '--count', 'many'], 2, /--count many: it must be a whole number/],
      [
        ['batch', 'site.yaml', '--out', 'x', '--serials', 'absent'],
        1,
        /serial numbers absent cannot be read: there is no such file/,
      ],
      [
        ['batch', 'image.yaml', '--out', 'x', '--count', '1'],
        1,
        /^trivet: image\.yaml names no cluster for the devices/,
      ],
      [['batch', 'token.yaml', '--out', 'x', '--count', '1'], 1, /give neither "token" nor "voucher"/],
      [
        ['batch', 'site.yaml', '--out', 'x', '--count', '1', '--key', 'rsa.key'],
        1,
        /rsa\.key is not a private key in PEM/,
      ],
      [
        ['batch', 'site.yaml', '--out', 'x', '--count', '1', '--key', 'no/such.key'],
        1,
        /there is no such directory/,
      ],
      [['verify', 'x', '--key', 'rsa.key'], 1, /rsa\.key is not a key in PEM format/],
    ] as const) {
      const { code, err } = trivet(...words);
      t.equal(code, exitCode, words.join(' '));
      t.match(err, message);
    }
    t.notOk(readdirSync(at()).includes('x'));
  },
);
