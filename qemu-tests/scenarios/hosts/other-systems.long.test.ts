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

t.test('Debian’s SELinux policy is refused, and works when permissive', { ...hostOptions }, async (t) => {
  const host = await startHost(t, systems.selinux, [(await buildShop(t, 'x86_64')).run]);
  t.equal(await host.run('getenforce'), 'Enforcing\n');
  await t.rejects(host.run('./*.run install'), { message: /ended with 1 .*executable memory.*setenforce 0/ });
  await t.rejects(host.run('setsebool allow_execmem on && ./*.run install'), {
    message: /Debian’s policy.*setenforce 0.*Nothing was changed/s,
  });
  // The policy has kept this minimal system from getting an address.
  await host.run('setenforce 0 && systemctl restart systemd-networkd');
  t.match(await host.run('./*.run install'), /is a member of shop/);
  await host.untilPage();
});
