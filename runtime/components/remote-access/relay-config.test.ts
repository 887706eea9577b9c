import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import t from 'tap';
import { listenersOf } from './listeners.ts';
import { formatSiteKeys } from './relay-config.ts';
import { sshKeyOf } from './site-key.ts';

const siteOf = (name: string, seed: number) => ({
  listenerName: `site/${name}`,
  publicKey: sshKeyOf(Buffer.alloc(32, seed)).publicKey,
});

t.test('ssh-keygen reads the key of a site', async (t) => {
  const { publicKey, privateKey } = sshKeyOf(Buffer.alloc(32, 7));
  const file = `${t.testdir()}/key`;
  writeFileSync(file, privateKey, { mode: 0o600 });
  t.equal(execFileSync('ssh-keygen', ['-y', '-f', file], { encoding: 'utf8' }).trim(), publicKey);
});

t.test('the listeners of a name never change, and 10,000 sites each have their own', async (t) => {
  t.strictSame(listenersOf('site/oslo')[0], { host: '127.206.48.153', port: 22960 });
  const all = Array.from({ length: 10_000 }, (_, index) => listenersOf(`site/shop-${index}`).at(-1)!);
  t.equal(new Set(all.map(({ host, port }) => `${host}:${port}`)).size, all.length);
  t.ok(all.every(({ host, port }) => /^127\.[1-9]/.test(host) && port < 32_768));
});

t.test('formatSiteKeys leaves out sites that could add options or take another’s place', async (t) => {
  const { text, faults } = formatSiteKeys([
    siteOf('oslo', 1),
    { ...siteOf('rome', 2), publicKey: `${siteOf('rome', 2).publicKey}\n${siteOf('rome', 3).publicKey}` },
    siteOf('bern\n', 4),
    siteOf('graz', 5),
    siteOf('linz', 5),
    siteOf('pisa', 6),
    siteOf('pisa', 7),
  ]);
  t.match(text, /^restrict,port-forwarding(,permitlisten="127[\d.]+:\d+"){16} ssh-ed25519 \S+ site\/oslo\n$/);
  t.match(faults, [/rome.*invalid/, /bern.*invalid/, /graz.*linz.*same key/, /pisa.*same listeners/]);
});
