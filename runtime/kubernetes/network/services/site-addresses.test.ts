/** Tests the owners of addresses, and the pods' way to the ingress, between simulated machines. */
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { refIn, resources } from '../../client/object-ref.ts';
import { linkOf } from '../policies/peers.ts';
import { planPolicies } from '../policies/plan-policies.ts';
import { PolicyTable } from '../policies/run-policies.ts';
import { object, startLab } from '../testing/lab.ts';
import { whyNoMachines } from '../testing/machines.ts';

t.setTimeout(300_000);

const [floating, ofCluster, ofSecond] = ['192.168.77.200', '192.168.77.100', '192.168.77.2'];

t.test('the addresses of the ingress', { skip: whyNoMachines() }, async (t) => {
  t.setTimeout(300_000);
  let blocked: readonly string[] = [];
  const { client, machines, outside, networks } = await startLab(t, {
    blocked: () => blocked,
    floating: () => ({ pool: [floating], cluster: ofCluster }),
  });
  const [first, second] = machines;
  const addresses = await first.startPod('a');
  const [pod = '', pod6 = ''] = addresses;
  const [tenant = ''] = await second.startPod('tenant');
  await second.run(`for one in ${floating} ${ofCluster}; do ip address add $one/32 dev eth0; done`);
  await Promise.all([
    first.serve('first', '', 80),
    second.serve('second', '', 80),
    second.serve('api', '', 6443),
  ]);
  const answers = (pattern: RegExp, ask: () => Promise<string>) =>
    until(`the answer matches ${pattern}`, async () => pattern.test(await ask()), 30);
  const mark = (name: string, boot: string | null) =>
    client.patch(refIn(resources.nodes, { name }), {
      kind: 'merge',
      body: { metadata: { annotations: { 'trivet/ingress-boot': boot } } },
    });
  for (const name of ['node-1', 'node-2']) await mark(name, 'boot');

  // This Service is the older one, and its name sorts first.
  const ports = [80, 81, 6443].map((port) => ({ name: `p${port}`, port }));
  for (const [name, address, own] of [
    ['tenant', floating, ports],
    ['of-api', ofCluster, ports.slice(1)],
  ] as const) {
    await client.create(
      resources.services,
      object('Service', name, { spec: { externalIPs: [address], ports: own } }),
    );
    await client.create(
      resources.endpointSlices,
      object('EndpointSlice', name, {
        metadata: { name, namespace: 'default', labels: { 'kubernetes.io/service-name': name } },
        addressType: 'IPv4',
        ports: ports.map((one) => ({ ...one, port: 8080 })),
        endpoints: [{ addresses: [tenant], nodeName: 'node-2' }],
      }),
    );
  }
  await answers(/^tenant/, () => first.get(`${ofCluster}:81`, 'a'));
  await client.create(resources.namespaces, object('Namespace', 'kube-system', {})).catch(() => {});
  const ingress = await client.create(
    resources.services,
    object('Service', '', {
      metadata: {
        namespace: 'kube-system',
        name: 'ingress',
        annotations: { 'trivet/served-by-host': 'true' },
      },
      spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
    }),
  );
  const status = { loadBalancer: { ingress: [{ ip: floating, ipMode: 'Proxy' }] } };
  await client.update(resources.services, { ...ingress, status }, 'status');

  await t.test('no Service takes the API at the address of the cluster', async (t) => {
    t.match(await first.get(`${ofCluster}:6443`, 'a'), /^api/);
  });

  await t.test('a stored Service loses the port of the ingress, and keeps its others', async (t) => {
    await answers(/^second/, () => outside.get(floating));
    t.match(await outside.get(`${floating}:81`), /^tenant/);
    t.has(networks[1]!.problems(), [{ code: 'ServiceAddressTaken', subject: 'Service default/tenant' }]);
  });

  await t.test('a pod arrives with its own address', async (t) => {
    t.equal(await first.get(ofSecond, 'a'), `second [::ffff:${pod}]`);
    t.equal(await first.get('[fd77::2]', 'a'), `second [${pod6}]`);
    t.equal(await first.get(ofCluster, 'a'), `first [::ffff:${pod}]`);
    await answers(/^first/, () => first.get(floating, 'a'));
    t.equal(await first.get(floating), 'second [::ffff:192.168.77.1]', 'the node itself goes the usual way');
    await mark('node-1', null);
    await answers(new RegExp(`^second .*${pod}`), () => first.get(floating, 'a'));
    await mark('node-1', 'boot');
    await answers(/^first/, () => first.get(floating, 'a'));
  });

  await t.test('blocked destinations see the address that the pod has dialled', async (t) => {
    blocked = ['192.168.77.0/24'];
    await answers(/refused/, () => first.get(floating, 'a'));
    t.match(await first.get(ofSecond, 'a'), /refused/);
    blocked = ['10.42.0.0/16'];
    await answers(/^second/, () => first.get(ofSecond, 'a'));
  });

  await t.test('network policies see that address too', async (t) => {
    const table = new PolicyTable(first.writeRules);
    const allow = async (cidr: string) => {
      const spec = { podSelector: {}, policyTypes: ['Egress'], egress: [{ to: [{ ipBlock: { cidr } }] }] };
      await table.write(
        planPolicies({
          policies: [{ metadata: { namespace: 'default' }, spec }],
          local: [{ namespace: 'default', labels: {}, addresses, ports: [], links: [linkOf('a')] }],
          others: [],
          namespaces: new Map(Object.entries({ default: {}, 'kube-system': {} })),
          dnsAddress: '10.96.0.10',
          ingressSources: [{ family: 'ip', text: '10.42.1.0' }],
        }),
      );
      const found = await Promise.all([floating, ofSecond].map((one) => first.get(one, 'a')));
      return found.map((one) => one.includes(pod));
    };
    t.strictSame(await allow(`${floating}/32`), [true, false]);
    t.strictSame(await allow(`${ofSecond}/32`), [false, true]);
  });
});
