import t from 'tap';
import type { ContainerPort, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ElementTable } from './element-table.ts';
import { hostPortElements, hostPortsOwner } from './host-ports.ts';

t.test('hostPortElements forwards host ports of the node to its pods', async (t) => {
  const podWith = (port: Partial<ContainerPort>, spec: object = {}, phase = 'Running'): Pod => ({
    spec: { containers: [{ name: 'c', ports: [{ containerPort: 80, ...port }] }], ...spec },
    status: { phase, podIPs: [{ ip: '10.42.1.7' }, { ip: 'fd42::7' }] },
  });
  const of = (pod: Pod, family: 'ip' | 'ip6' = 'ip') => [...hostPortElements(family, [pod])];
  const web = podWith({ hostPort: 8080 });
  t.same(of(web), [
    ['node-services tcp . 8080', 'goto any-1'],
    ['node-endpoints tcp . 8080 . 0', '10.42.1.7 . 80'],
    ['local-pairs 10.42.1.7 . 10.42.1.7', ''],
  ]);
  t.same(of(web, 'ip6')[1], ['node-endpoints tcp . 8080 . 0', 'fd42::7 . 80']);
  const single = podWith({ hostPort: 53, protocol: 'UDP', hostIP: '192.0.2.1' });
  t.same(of(single)[1], ['endpoints 192.0.2.1 . udp . 53 . 0', '10.42.1.7 . 80']);
  t.same(of(single, 'ip6'), []);
  for (const other of [
    podWith({}),
    podWith({ hostPort: 80 }, { hostNetwork: true }),
    podWith({ hostPort: 80 }, {}, 'Failed'),
  ])
    t.same(of(other), []);
});

t.test('a host port takes neither a node port nor an address of the cluster', async (t) => {
  const ports = ['', '10.96.0.10'].map((hostIP) => ({ containerPort: 80, hostPort: 30080, hostIP }));
  const pod = { spec: { containers: [{ name: 'c', ports }] }, status: { podIPs: [{ ip: '10.42.1.7' }] } };
  const table = new ElementTable();
  table.put(hostPortsOwner, hostPortElements('ip', [pod], ['10.96.0.0/16']));
  table.put('zoo/web', new Map([['node-endpoints tcp . 30080 . 0', 'marker']]));
  const all = table.takeAll();
  t.equal(all.get('node-endpoints tcp . 30080 . 0'), 'marker');
  t.notMatch([...all.keys()].join(), /10\.96/);
});

t.test('hostPortElements leaves out a hostIP whose port has an owner', async (t) => {
  const pod = {
    spec: { containers: [{ name: 'a', ports: [{ containerPort: 80, hostPort: 80, hostIP: '192.0.2.1' }] }] },
    status: { podIPs: [{ ip: '10.42.1.2' }] },
  };
  t.equal(hostPortElements('ip', [pod], [], (_, port) => port === 'tcp . 80').size, 0);
  t.not(hostPortElements('ip', [pod], [], (_, port) => port === 'tcp . 81').size, 0);
});
