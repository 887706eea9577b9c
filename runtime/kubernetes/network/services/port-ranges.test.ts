/** Tests Services with ranges of ports, also with the rules in a real kernel. */
import t from 'tap';
import { until } from '../../../testing/until.ts';
import type { Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import { startLab } from '../testing/lab.ts';
import { whyNoMachines } from '../testing/machines.ts';
import { askDatagrams, publish, serveDatagrams } from '../testing/published.ts';
import { AddressOwners } from './address-owners.ts';
import { serviceElements, whyIgnored } from './service-elements.ts';

t.setTimeout(240_000);

function serviceWith(ranges: string, spec: Service['spec'] = {}): Service {
  const ports = [{ port: 10_000, protocol: 'UDP' }];
  return {
    metadata: { annotations: { 'trivet/port-ranges': ranges } },
    spec: { clusterIP: '10.96.0.9', externalIPs: ['192.0.2.1'], ports, ...spec },
  };
}

t.test('the elements of a range do not grow with it', async (t) => {
  const view = { nodeName: 'a', zone: '', isLost: () => false };
  const slice = {
    addressType: 'IPv4',
    ports: [{ port: 10_000, protocol: 'UDP' }],
    endpoints: [{ addresses: ['10.42.1.7'] }],
  };
  const elementsOf = (ranges: string) => serviceElements(serviceWith(ranges), [slice], 'ip', view);
  t.equal(elementsOf('10000-40000/udp').size, elementsOf('10000-10001/udp').size);
  t.equal(
    elementsOf('10000-40000/udp').get('range-endpoints 192.0.2.1 . udp . 10001-40000 . 0'),
    '10.42.1.7',
  );
});

t.test('each port of a range has one owner', async (t) => {
  const owners = new AddressOwners(() => false);
  const single = serviceWith('', { clusterIP: '10.96.0.8', ports: [{ port: 35_000, protocol: 'UDP' }] });
  owners.update([
    ['default/a', serviceWith('10000-40000/udp')],
    ['default/b', single],
  ]);
  t.match(owners.losses.get('default/b'), /35000\/UDP of 192.0.2.1 belongs to the Service default\/a/);
});

t.test('whyIgnored explains an annotation without effect', async (t) => {
  t.equal(whyIgnored(serviceWith('10000-20000/udp')), null);
  for (const text of ['10000-20000', '10000-9000/udp', '10000-70000/udp'])
    t.match(whyIgnored(serviceWith(text)), /Write each range like/);
  for (const text of ['9999-20000/udp', '10000-20000/tcp'])
    t.match(whyIgnored(serviceWith(text)), /List only the first port/);
  t.match(whyIgnored(serviceWith('10000-60000/udp')), /Shorten them/);
  t.match(whyIgnored(serviceWith('10000-20000/udp', { loadBalancerSourceRanges: ['10.0.0.0/8'] })), /Remove/);
  const annotations = { 'trivet/client-address': 'true' };
  t.match(whyIgnored({ metadata: { annotations }, spec: { sessionAffinity: 'ClientIP' } }), /no effect/);
});

t.test('a range leads to the same ports of a pod', { skip: whyNoMachines(), timeout: 200_000 }, async (t) => {
  const { client, machines, outside, warnings } = await startLab(t);
  const [first, second] = machines;
  const [a, b] = [await first.startPod('a'), await second.startPod('b')];
  await serveDatagrams(first, 'a', 5140, 20_000);
  await serveDatagrams(second, 'b', 10_000, 10_001, 15_000, 20_000, 20_001);
  const externalIPs = ['192.168.77.1', '192.168.77.2', 'fd77::1', 'fd77::2'];
  await (await publish(client, 'older', { annotations: {}, ports: [[15_000, 5140, 'UDP']], externalIPs }))(a);
  const setPods = await publish(client, 'phone', {
    annotations: { 'trivet/client-address': 'true', 'trivet/port-ranges': '10000-20000/udp, 6000-9000/tcp' },
    ports: [
      [10_000, 10_000, 'UDP'],
      [6000, 6000, 'TCP'],
    ],
    externalIPs,
  });
  const ask = (host: string, to: number) => askDatagrams(outside, [host], { to, from: 5000 });
  const answers = (host: string, to: number, answer: string) =>
    t.resolves(until(`${host} ${to} answers ${answer}`, async () => (await ask(host, to)) === answer, 20));
  await first.serve('host', '', 6443);
  await first.serve('host');
  await until('a range without pods refuses', async () =>
    /refused/.test(await outside.get('192.168.77.1:8080')),
  );
  t.equal(await ask('192.168.77.1', 20_000), 'silence');

  await setPods(b);
  for (const host of externalIPs)
    for (const port of [10_000, 10_001, 20_000])
      await answers(host, port, `b ${port} ${host.includes(':') ? 'fd77::9' : '192.168.77.9'}`);
  t.equal(await ask('192.168.77.1', 20_001), 'silence');
  t.equal(await outside.get('192.168.77.1:8080'), 'b [::ffff:192.168.77.9]');
  t.equal(await first.get('192.168.77.1:8080', 'a'), `b [::ffff:${a[0]}]`);
  t.equal(await first.get('192.168.77.1:8080'), 'b [::ffff:10.42.1.1]');
  t.match(await outside.get('192.168.77.1:6443'), /^host /, 'the API keeps its port');
  await answers('192.168.77.1', 15_000, 'a 5140 192.168.77.9');

  await setPods(a);
  for (const host of externalIPs.slice(0, 2)) await answers(host, 20_000, 'a 20000 192.168.77.9');
  t.same(warnings, []);
});
