import t from 'tap';
import { fc } from '../../../testing/fast-check.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { Asked } from '../../apiserver/admission/plugin.ts';
import { denyServiceExternalIPs } from '../../apiserver/admission/small-plugins.ts';
import { ask, readsOf, refusal } from '../../apiserver/admission/testing/ask.ts';
import { masterUser } from '../../client/open-context.ts';
import { AddressOwners } from './address-owners.ts';
import { admitAddresses } from './admit-addresses.ts';
import { serviceElements } from './service-elements.ts';

const [floating, free, ofNode] = ['192.0.2.200', '192.0.2.201', '192.0.2.1'];
const naming = (address: string, port = 80, spec = {}): Service => ({
  spec: { externalIPs: [address], ports: [{ port }], ...spec },
});
const given = (ip: string, port = 80): Service => ({
  spec: { type: 'LoadBalancer', ports: [{ port }] },
  status: { loadBalancer: { ingress: [{ ip }] } },
});
const ingressAt = (ip: string): Service => ({
  ...given(ip),
  metadata: { namespace: 'kube-system', annotations: { 'trivet/served-by-host': 'true' } },
});
const from = (year: number, service: Service) => ({
  ...service,
  metadata: { creationTimestamp: String(year) },
});
const updating = (old: Service): Partial<Asked> => ({ operation: 'UPDATE', old: old as ApiObject });
const openOwners = () => new AddressOwners((address) => address === floating);

t.test('AddressOwners gives a port to the strongest claim, in any order of arrival', async (t) => {
  const ranked = Object.entries({
    e: ingressAt(floating),
    d: from(2024, { spec: { clusterIP: floating, ports: [{ port: 80 }] } }),
    c: from(2023, given(floating)),
    b: from(2021, naming(floating)),
    a: from(2022, naming(floating)),
  });
  for (const order of await fc.sample(fc.shuffledSubarray(ranked, { minLength: ranked.length }), {
    numRuns: 5,
  })) {
    const owners = openOwners();
    for (const change of order) owners.update([change]);
    for (const [index, [key]] of ranked.entries()) {
      const losers = ranked.slice(index + 1).map(([one]) => one);
      t.equal(owners.ownerOf(floating, 'tcp . 80')?.key, key);
      t.strictSame(new Set(owners.losses.keys()), new Set(losers));
      t.strictSame(owners.update([[key, null]]), new Set([key, ...losers]));
    }
  }
});

t.test('AddressOwners leaves other ports, and those of a node, to applications', async (t) => {
  const owners = openOwners();
  owners.update(
    Object.entries({
      a: ingressAt(floating),
      b: naming(floating, 1883),
      c: ingressAt(ofNode),
      d: naming(ofNode),
    }),
  );
  t.equal(owners.losses.size, 0);
});

t.test('the status of a Service cannot take the address of a pod', async (t) => {
  const view = { nodeName: 'a', zone: '', isLost: () => false, podRanges: ['10.42.1.0/24'] };
  t.equal(serviceElements(given('10.42.1.7'), [], 'ip', view).size, 0);
});

t.test('admitAddresses refuses new claims to the addresses of others', async (t) => {
  const reads = readsOf({
    'services kube-system/ingress': ingressAt(floating),
    'services shop/mqtt': { ...given(ofNode, 1883), metadata: { namespace: 'shop' } },
  });
  const { validate } = admitAddresses(reads, { pool: () => [floating, free] });
  const answer = (service: Service, more = {}, path = 'services') =>
    refusal(validate!(ask(path, service, more)));
  const balanced = { type: 'LoadBalancer' };
  for (const service of [naming(floating), naming(free), naming(floating, 81, balanced)])
    t.match(await answer(service), /spec\.externalIPs: .* belongs to the addon/);
  t.match(await answer({ spec: { clusterIP: floating, ports: [{ port: 80 }] } }), /spec\.clusterIPs/);
  t.equal(await answer(naming(free, 80, balanced)), '');
  t.equal(
    await answer(naming(floating, 81), updating(naming(floating, 81))),
    '',
    'a stored one can be updated',
  );
  t.match(await answer(naming(floating), updating(naming(floating, 81))), /belongs/);

  t.equal(await answer(naming(floating, 81), { user: masterUser }), '', 'a recipe may do it');
  t.equal(await answer(naming(ofNode)), '');
  t.match(await answer(naming(ofNode, 1883)), /1883\/TCP of 192\.0\.2\.1 belongs to the Service shop\/mqtt/);
  t.match(await answer(given(ofNode, 1883), updating(given(ofNode))), /spec\.ports/);
  const warnings: string[] = [];
  t.equal(
    await answer(naming(ofNode, 1883), { namespace: 'shop', warn: (text: string) => warnings.push(text) }),
    '',
  );
  t.equal(warnings.length, 1);

  t.match(await answer(given(floating), updating({}), 'services/status'), /kube-system\/ingress/);
  t.equal(await answer(given(floating), { ...updating({}), user: masterUser }, 'services/status'), '');
  t.equal(await answer(given(free), updating({}), 'services/status'), '');
});

t.test('admitAddresses keeps node ports and host ports for their namespace', async (t) => {
  const plant = { metadata: { namespace: 'plant' } };
  const podSpec = (port: object, more = {}) => ({ containers: [{ ports: [port] }], ...more });
  const reads = readsOf({
    'nodes a': { status: { addresses: [{ address: ofNode }] } },
    'services kube-system/ingress': ingressAt(ofNode),
    'services plant/scales': { ...plant, spec: { type: 'NodePort', ports: [{ port: 1, nodePort: 30_900 }] } },
    'services plant/high': { ...given(ofNode, 31_000), ...plant },
    'pods plant/modbus': { ...plant, spec: podSpec({ hostPort: 502 }) },
    'pods plant/done': { ...plant, spec: podSpec({ hostPort: 503 }), status: { phase: 'Succeeded' } },
    'deployments plant/absent': {
      ...plant,
      spec: { template: { spec: podSpec({ containerPort: 31_001 }, { hostNetwork: true }) } },
    },
  });
  const reservedPorts = () => new Map([[8443, 'dashboard']]);
  const answer = (service: Service, more = {}, pool: readonly string[] = []) => {
    const { validate } = admitAddresses(reads, {
      pool: () => pool,
      hasLoadBalancer: () => true,
      reservedPorts,
    });
    return refusal(validate!(ask('services', service, more)));
  };
  const balanced = (port: number): Service => ({ spec: { type: 'LoadBalancer', ports: [{ port }] } });
  const atNodePort = (nodePort: number): Service => ({
    spec: { type: 'NodePort', ports: [{ port: 1, nodePort }] },
  });
  for (const [port, owner] of [
    [30_900, 'Service plant/scales'],
    [502, 'pod plant/modbus'],
    [31_001, 'Deployment plant/absent'],
  ] as const) {
    for (const service of [balanced(port), naming(ofNode, port)])
      t.match(await answer(service), `belongs to the ${owner};`);
    t.equal(await answer(balanced(port), { namespace: 'plant' }), '');
    t.equal(await answer(balanced(port), {}, [free]), '', 'a virtual IP has ports of its own');
  }
  t.equal(await answer(balanced(503)), '');
  t.match(await answer(atNodePort(31_000)), /nodePort: .* belongs to the Service plant\/high/);
  t.match(await answer(atNodePort(31_001)), /Deployment plant\/absent/);
  const served = updating(given(ofNode, 81));
  t.match(await answer(given(ofNode, 80), served), /kube-system\/ingress/);
  t.match(await answer(given(ofNode, 8443), served), /addon dashboard/);
});

t.test('denyServiceExternalIPs refuses only addresses that are new', async (t) => {
  const { validate } = denyServiceExternalIPs(() => true);
  const answer = (service: Service | null, more = {}) => refusal(validate!(ask('services', service, more)));
  t.match(await answer(naming(free)), /Use of external IPs is denied/);
  t.match(await answer(naming(free), updating(naming(ofNode))), /denied/);
  for (const next of [naming(free, 81), {}, null]) t.equal(await answer(next, updating(naming(free))), '');
});
