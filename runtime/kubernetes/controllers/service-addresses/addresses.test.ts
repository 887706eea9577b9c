import t from 'tap';
import { until } from '../../../testing/until.ts';
import { type ResourceName, refIn, resources } from '../../client/object-ref.ts';
import { openCluster, runControllers } from '../testing/open-cluster.ts';
import { planAttributesClass } from '../volumes/plan-protection.ts';
import { planIpAddress } from './plan-addresses.ts';

const named = (kind: string, apiVersion: string, name: string, more: object) => ({
  kind,
  apiVersion,
  metadata: { name },
  ...more,
});
const networking = 'networking.k8s.io/v1';
const service = (name: string, clusterIP: string) =>
  named('Service', 'v1', name, {
    metadata: { name, namespace: 'default' },
    spec: { clusterIP, ports: [{ port: 80 }] },
  });

t.test('the controllers of 1.36', async (t) => {
  const cluster = await openCluster(t);
  const { client } = cluster;
  const { services, ipAddresses, serviceCidrs, volumeAttributesClasses } = resources;
  const find = (of: ResourceName, name: string) => client.find(refIn(of, { name }));
  const shows = (of: ResourceName, name: string, wanted: RegExp) =>
    until(`${name} matches ${wanted}`, async () => wanted.test(JSON.stringify(await find(of, name))) || null);
  const early = await client.create(services, service('early', '10.96.0.7'));
  runControllers(t, cluster, { serviceRange: () => '10.96.0.0/16' });

  await t.test('follow each cluster IP with an IPAddress, and leave reservations alone', async (t) => {
    const reserve = (ip: string) =>
      client.create(
        ipAddresses,
        named('IPAddress', networking, ip, { spec: { parentRef: { resource: 'gates', name: 'g' } } }),
      );
    await reserve('10.96.0.8');
    await t.rejects(client.create(services, service('other', '10.96.0.8')), /already allocated/);
    await shows(ipAddresses, '10.96.0.7', /"name":"early"/);
    await client.remove(refIn(services, early.metadata));
    const late = await client.create(services, service('late', '10.96.0.7'));
    await shows(ipAddresses, '10.96.0.7', /"name":"late"/);
    const address = await find(ipAddresses, '10.96.0.7');
    t.same(planIpAddress({ ip: '10.96.0.7', address, service: late }), []);
    await client.remove(refIn(services, late.metadata));
    await shows(ipAddresses, '10.96.0.7', /^null/);
    t.ok(await find(ipAddresses, '10.96.0.8'));
  });

  await t.test('keep the default ServiceCIDR, and mark others as not routed', async (t) => {
    await shows(serviceCidrs, 'kubernetes', /service-cidr-finalizer.*10.96.0.0\/16.*"True"/);
    await client.create(
      serviceCidrs,
      named('ServiceCIDR', networking, 'more', { spec: { cidrs: ['10.7.0.0/24'] } }),
    );
    await shows(serviceCidrs, 'more', /NotRouted/);
    for (const name of ['more', 'kubernetes']) await client.remove(refIn(serviceCidrs, { name }));
    await shows(serviceCidrs, 'more', /^null/);
    await t.resolves(shows(serviceCidrs, 'kubernetes', /^(?!.*deletionTimestamp).*"True"/));
  });

  await t.test('protect a VolumeAttributesClass that is in use', async (t) => {
    await client.create(
      volumeAttributesClasses,
      named('VolumeAttributesClass', 'storage.k8s.io/v1', 'fast', {
        driverName: 'd',
        parameters: { a: 'b' },
      }),
    );
    await shows(volumeAttributesClasses, 'fast', /vac-protection/);
    const stored = (await find(volumeAttributesClasses, 'fast'))!;
    const deleted = {
      ...stored,
      metadata: { ...stored.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' },
    };
    const claim = named('PersistentVolumeClaim', 'v1', 'c', { spec: { volumeAttributesClassName: 'fast' } });
    t.same(planAttributesClass(deleted, [claim]), []);
    await client.remove(refIn(volumeAttributesClasses, stored.metadata));
    await shows(volumeAttributesClasses, 'fast', /^null/);
  });

  t.match(JSON.stringify(await find(resources.clusterRoles, 'system:monitoring')), '/statusz');
  t.equal(await find(resources.flowSchemas, 'endpoint-controller'), null);
});
