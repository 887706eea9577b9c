/** Debian 13 with firewalld and NetworkManager installs the rpm. */
import t from 'tap';
import { buildShop, hostOptions, requireClosedPort, startHost } from './host.ts';
import { systems } from './systems.ts';

t.setTimeout(hostOptions.timeout);

t.test('a package works beside firewalld and NetworkManager', hostOptions, async (t) => {
  const host = await startHost(t, systems.firewalld, [(await buildShop(t, 'x86_64')).rpm]);
  const { run, untilPage } = host;
  const describeFirewall = () =>
    run('firewall-cmd --permanent --list-all; firewall-cmd --permanent --get-policies');
  const firewall = await describeFirewall();

  // rpm does not know the packages of dpkg.
  t.match(await run('rpm --install --nodeps ./*.rpm'), /entries in firewalld/);
  await untilPage();
  await run('firewall-cmd --reload && systemctl restart NetworkManager');
  await untilPage();
  await requireClosedPort(t, host);
  const managed = await run('nmcli --terse --fields DEVICE,STATE device | grep -v unmanaged');
  t.notMatch(managed, /pod|trivet/, 'NetworkManager leaves the links of the cluster alone');
  await host.restart();
  await untilPage();
  t.notMatch(await run('trivet status --json || true'), /PodNetworkBlocked|FirewallNotUpdated/);

  t.match(await run('rpm --erase trivet-shop'), /Trivet was removed/);
  t.equal(await describeFirewall(), firewall);
});
