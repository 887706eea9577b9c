/** Debian 11, and SELinux in enforcing mode. */
import t from 'tap';
import { compareInventory, takeInventory } from '../testing/foreign-machine.ts';
import { buildShop, hostOptions, startHost } from './host.ts';
import { systems } from './systems.ts';

t.setTimeout(hostOptions.timeout);

t.test('Debian 11 is refused for its nft, and works without it', { ...hostOptions }, async (t) => {
  const host = await startHost(t, systems.bullseye, [(await buildShop(t, 'x86_64')).run]);
  await takeInventory(host.machine);
  await t.rejects(host.run('./*.run install'), {
    message: /has nft 0\.9\.8.*remove the package nftables.*Nothing was changed/s,
  });
  t.equal(await compareInventory(host.machine), '');
  t.match(await host.run('dpkg --remove nftables && ./*.run install'), /is a member of shop/);
  await host.untilPage();
});

t.test('a package works with SELinux, also after the disk was relabelled', { ...hostOptions }, async (t) => {
  const host = await startHost(t, systems.selinux, [(await buildShop(t, 'x86_64')).run]);
  t.equal(await host.run('getenforce'), 'Enforcing\n');
  await t.rejects(host.run('./*.run install'), { message: /ended with 1 .*setsebool -P allow_execmem on/ });
  await host.run('setsebool -P allow_execmem on');
  t.match(await host.run('./*.run install'), /is a member of shop/);
  await host.untilPage();
  await host.run('restorecon -RF /usr/local /etc');
  await host.restart();
  await host.untilPage();
});
