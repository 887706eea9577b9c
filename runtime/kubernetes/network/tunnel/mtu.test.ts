import t from 'tap';
import { mtuOver, readLinks } from './mtu.ts';

t.test('mtuOver follows the named link, or else the default route', async (t) => {
  const net = { ens4: { mtu: '1460\n' }, vpn: { mtu: '1280\n' }, storage: { mtu: '9000\n' } };
  const route =
    'ens4 00000000 010200C0 0003 0 0 100 00000000 0 0 0\nvpn 0000000A 00000000 0001 0 0 0 000000FF 0 0 0\n';
  const root = t.testdir({ sys: { class: { net } }, proc: { net: { route: route.replaceAll(' ', '\t') } } });
  const links = readLinks([...Object.keys(net), 'gone'], root);
  t.same(
    [null, 'vpn', 'storage'].map((link) => mtuOver(links, link)),
    [1380, 1280, 1420],
  );
  t.equal(mtuOver([{ name: 'eth0', mtu: 1450, hasDefaultRoute: false }]), 1370);
  t.equal(mtuOver([]), 1420);
});
