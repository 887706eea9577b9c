/** Debian 12 with Docker and ufw installs the deb. */
import t from 'tap';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { buildShop, hostOptions, requireClosedPort, startHost } from './host.ts';
import { systems } from './systems.ts';

t.setTimeout(hostOptions.timeout);

t.test('a package works beside Docker and ufw', hostOptions, async (t) => {
  const host = await startHost(t, systems.docker, [(await buildShop(t, 'x86_64')).deb]);
  const { run, visit, untilPage } = host;
  await run(
    'mkdir www && echo docker >www/index.html && cp /bin/busybox www && tar -cC www . | docker import - own',
  );
  await run('docker run -d --restart always -p 8081:80 own /busybox httpd -f');
  const untilDocker = () =>
    waitUntil({ what: 'Docker’s container answers', limitSeconds: 300 }, () => visit(8081));
  await untilDocker();
  const describeFirewall = () => run('ufw status verbose; ufw show added');
  const firewall = await describeFirewall();
  t.match(firewall, /Status: active.*deny \(incoming\)/s);

  t.match(await run('apt-get install -y ./*.deb'), /entries in ufw/);
  await untilPage();
  t.equal(await visit(8081), 'docker\n');
  await run('ufw reload');
  await untilPage();
  t.equal(await visit(8081), 'docker\n', 'after a reload');
  await requireClosedPort(t, host);
  await host.restart();
  await untilPage();
  t.equal(await untilDocker(), 'docker\n', 'after a restart');
  t.notMatch(await run('trivet status --json || true'), /PodNetworkBlocked|FirewallNotUpdated/);
  t.match(await run('nft list ruleset | grep ^table'), /trivet-services/, 'the host’s nft reads all tables');
  t.strictSame(
    (await run('nft list table inet trivet-forwarding')).match(/nfproto \w+ accept/g),
    ['nfproto ipv4 accept'],
    'the host goes on forwarding IPv4 for Docker, and becomes no router for IPv6',
  );

  await run('ufw deny 7443/tcp');
  await waitUntil({ what: 'the refusal comes first', limitSeconds: 300 }, async () =>
    /deny 7443\/tcp.*allow Trivet/s.test(await run('ufw show added')) ? true : null,
  );
  await run('trivet install --firewall pods && ufw delete deny 7443/tcp && apt-get remove -y trivet-shop');
  t.notMatch(await run('apt-get install -y ./*.deb'), /Everybody who reaches/, 'the choice has lasted');

  t.match(await run('apt-get remove -y trivet-shop'), /Trivet was removed.*data is still in/s);
  t.equal(await describeFirewall(), firewall);
  t.equal(
    await run('ls -A /usr/local/lib | grep trivet; systemctl list-units --all --plain | grep trivet; true'),
    '',
  );
  t.equal(await visit(80), null);
  t.equal(await visit(8081), 'docker\n', 'after the removal');
});
