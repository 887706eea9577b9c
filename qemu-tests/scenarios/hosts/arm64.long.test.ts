/** Debian 13 on arm64, whose firewall's reload flushes all rules, installs the package itself. */
import t from 'tap';
import { buildShop, hostOptions, startHost } from './host.ts';
import { systems } from './systems.ts';

t.setTimeout(hostOptions.timeout);

t.test('a package works on arm64, without the host’s tar', hostOptions, async (t) => {
  const host = await startHost(t, systems.arm64, [(await buildShop(t, 'arm64')).run]);
  await host.run('rm /usr/bin/tar && systemctl start nftables');
  t.match(await host.run('./*.run install --timeout 1200'), /is a member of shop/);
  await host.untilPage();
  await host.run('systemctl reload nftables');
  await host.untilPage();
  await host.restart();
  await t.resolves(host.untilPage());
});
