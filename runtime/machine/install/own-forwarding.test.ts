import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { readOwnForwarding } from './own-forwarding.ts';
import { installPaths } from './paths.ts';

function familiesOf(t: Test, before: string, files: Readonly<Record<string, string>> = {}): string {
  const root = t.testdir();
  const kernelSettings = { 'net/ipv4/ip_forward': before, 'net/ipv6/conf/all/forwarding': '0' };
  const record = { format: 1, version: '0.5.0', files: [], directories: [], units: [], kernelSettings };
  const all = {
    ...files,
    [installPaths.record]: JSON.stringify(record),
    '/proc/sys/net/ipv4/ip_forward': '1',
  };
  for (const [file, text] of Object.entries(all)) {
    mkdirSync(path.dirname(root + file), { recursive: true });
    writeFileSync(root + file, text);
  }
  return readOwnForwarding({ at: (file) => root + file }).join(' ');
}

t.test('readOwnForwarding knows a router by the time before the installation, or by its files', async (t) => {
  const [on, off] = ['net.ipv4.ip_forward = 1\n', 'net.ipv4.ip_forward=0\n'];
  t.equal(familiesOf(t, '0', { '/etc/sysctl.conf': `#${on}` }), '');
  t.equal(familiesOf(t, '1'), 'ipv4');
  t.equal(
    familiesOf(t, '0', { '/etc/sysctl.d/99-vpn.conf': `${on}net.ipv6.conf.all.forwarding=1` }),
    'ipv4 ipv6',
  );
  t.equal(familiesOf(t, '0', { '/etc/ufw/sysctl.conf': 'net/ipv4/ip_forward=1' }), 'ipv4');
  t.equal(familiesOf(t, '0', { '/etc/sysctl.d/10-a.conf': on, '/usr/lib/sysctl.d/50-b.conf': off }), '');
  t.equal(familiesOf(t, '0', { '/etc/sysctl.d/a.conf': '', '/usr/lib/sysctl.d/a.conf': on }), '');
});
