/** Tests `trivet outdated` with a mirror on loopback. */
import t from 'tap';
import { compareDebianVersions } from '../builder/packages/debian-version.ts';
import { mockHost, mockPackage, startMirror } from '../builder/packages/testing/mock-mirror.ts';
import { checkOutdated } from './outdated.ts';

const kernel = (version: string) => `linux-image-${version}+deb13-amd64 ${version}-1`;
const packageOf = (text: string) => ({ ...mockPackage(text.split(' ')[0]!), version: text.split(' ')[1] });
const listOf = (pool: string, ...texts: string[]) => ({
  list: texts
    .map(packageOf)
    .map(
      ({ name, version }) =>
        `Package: ${name}\nVersion: ${version}\nArchitecture: all\nFilename: ${pool}/a.deb\nSize: 1\nSHA256: 0\n`,
    )
    .join('\n'),
});
const lock = {
  format: 1,
  image: { name: 'a', version: '1', architecture: 'x86_64' },
  base: [kernel('6.12.9'), 'libc6 2-1'].map(packageOf),
  extra: [],
  images: [{ name: 'web', packages: ['libc6 2-1', 'nginx 1-2'].map(packageOf) }],
  hosts: {},
  libraries: [],
  npm: [],
  node: '',
  kernel: '',
};

t.test(
  'outdated tells security updates from other changes, and fails without a current, signed list',
  async (t) => {
    const { publish, variables } = await startMirror(t);
    const { root, cache, mirrors } = mockHost(t, { 'a.lock.json': JSON.stringify(lock) });
    const check = (json = false, more = {}) =>
      checkOutdated(`${root}/a.raw.zst`, json, mirrors({ ...variables, ...more }), cache);
    await publish('debian', 'trixie', listOf('pool/main', kernel('6.12.9'), 'libc6 2-1'));
    t.match(await check(), { exitCode: 4, text: /nginx 1-2 -> \(removed/ });
    await publish('security', 'trixie-security', listOf('pool/updates/main', 'nginx 1-2', 'libc6 2-1~a'));
    t.match(await check(), { exitCode: 0, text: /3 packages, 0 with security updates/ });
    await publish('debian', 'trixie-updates', listOf('pool/main', 'libc6 2-2'));
    t.has(await check(), { exitCode: 4 });
    await publish(
      'security',
      'trixie-security',
      listOf('pool/updates/main', 'nginx 1-2', 'nginx 1-2+deb13u1', kernel('6.12.10')),
    );
    const { text, exitCode } = await check(true);
    t.equal(exitCode, 3);
    t.has(JSON.parse(text), {
      status: 'security',
      packages: [
        { available: '6.12.10-1', security: true },
        { available: '1-2+deb13u1', security: true },
        { name: 'libc6', security: false },
      ],
    });
    await t.rejects(check(false, { TRIVET_SECURITY_MIRROR: 'none' }), {
      exitCode: 1,
      message: /--security-mirror URL/,
    });
    await publish('security', 'trixie-security', { fields: ['Valid-Until: Sat, 01 Feb 2020 20:00:00 UTC'] });
    await t.rejects(check(), /expired/);
    await publish('security', 'trixie-security', { signer: 'vendor' });
    await t.rejects(check(), /no valid signature/);
    await t.rejects(checkOutdated('a.yaml', false, mirrors(), cache), { code: 'usage' });
  },
);

t.test('compareDebianVersions orders like dpkg', async (t) => {
  const rising = '1~~ 1~a 1 1-1~bpo1 1-1 1-1+b1 1-1+deb13u9 1-1+deb13u10 1a 1+a 1-2-1 1.0 2 10 1:0'.split(
    ' ',
  );
  t.same(rising.toReversed().sort(compareDebianVersions), rising);
  t.equal(compareDebianVersions('0:1.01-0', '1.1'), 0);
});
