import t from 'tap';
import { defaultRouters, resolvedNeighbours } from './probe-router.ts';

t.test('defaultRouters leaves out other routes, and default routes without a router', async (t) => {
  const routes = [
    'Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT',
    'eth0 00000000 010200C0 0003 0 0 1024 00000000 0 0 0',
    'eth0 006433C6 FE0200C0 0003 0 0 0 00FFFFFF 0 0 0',
    'wwan0 00000000 00000000 0001 0 0 2048 00000000 0 0 0',
  ];
  t.strictSame(defaultRouters(routes.join('\n').replaceAll(' ', '\t')), ['192.0.2.1']);
});

t.test('resolvedNeighbours leaves out addresses that have not answered', async (t) => {
  const table = [
    'IP address       HW type     Flags       HW address            Mask     Device',
    '192.0.2.1        0x1         0x0         00:00:00:00:00:00     *        eth0',
    '192.0.2.7        0x1         0x2         02:00:5e:00:53:01     *        eth0',
  ];
  t.strictSame(resolvedNeighbours(table.join('\n')), ['192.0.2.7']);
});
