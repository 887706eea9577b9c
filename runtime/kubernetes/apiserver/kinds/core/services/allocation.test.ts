import t from 'tap';
import { type AddressRange, readAddressRange } from '../../../../../base/cluster-network.ts';
import { fc } from '../../../../../testing/fast-check.ts';
import type { ApiObject } from '../../../../api/objects/object-bytes.ts';
import type { ServiceSpec } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import { allocateService, checkAllocation, claimsOfService, serviceClaimError } from './allocation.ts';

function service(spec: object): ApiObject {
  return { kind: 'Service', apiVersion: 'v1', metadata: { name: 'a', namespace: 'd' }, spec };
}

const specOf = (object: ApiObject): ServiceSpec => object.spec as ServiceSpec;
const usual = readAddressRange('10.96.0.0/12') as AddressRange;
const halves = (): number => 0.5;

t.test('allocateService allocates the addresses and ports that the type needs', async (t) => {
  const plain = allocateService(usual, service({ type: 'ClusterIP', ports: [{ port: 80 }] }), halves);
  t.has(plain.spec, {
    clusterIP: '10.104.0.127',
    clusterIPs: ['10.104.0.127'],
    ports: [{ port: 80 }],
  });
  t.notOk(specOf(plain).ports?.[0]?.nodePort);
  t.same(
    allocateService(usual, plain, () => 0),
    plain,
    'a service keeps its existing address',
  );
  t.same(claimsOfService(plain), ['serviceips/10.104.0.127']);
  const open = allocateService(
    usual,
    service({ type: 'NodePort', ports: [{ port: 80 }, { port: 81 }] }),
    Math.random,
  );
  const [first, second] = (specOf(open).ports ?? []).map(({ nodePort = 0 }) => nodePort) as [number, number];
  t.not(first, second);
  t.same(claimsOfService(open).slice(1), [`nodeports/${first}`, `nodeports/${second}`]);
  const headless = allocateService(
    usual,
    service({ type: 'ClusterIP', clusterIP: 'None', clusterIPs: ['None'] }),
    halves,
  );
  t.match(headless.spec, { clusterIP: 'None' });
  t.same(claimsOfService(headless), []);
  const named = service({ type: 'ExternalName', externalName: 'a.example' });
  t.same(allocateService(usual, named, halves), named);
  const outside = { type: 'ExternalName', externalName: 'a.example', ports: [{ port: 1, nodePort: 30_000 }] };
  t.same(
    claimsOfService(service(outside)),
    ['nodeports/30000'],
    'an ExternalName service claims the node port that it names',
  );
  const local = { type: 'LoadBalancer', externalTrafficPolicy: 'Local', ports: [{ port: 80 }] };
  t.ok(specOf(allocateService(usual, service(local), Math.random)).healthCheckNodePort);
});

t.test('allocateService allocates only valid addresses and ports, whatever the random numbers', async () => {
  const chance = fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true });
  await fc.assert(
    fc.property(chance, fc.array(chance, { minLength: 1 }), (first, others) => {
      let at = 0;
      const random = (): number => [first, ...others][at++ % (others.length + 1)] as number;
      const made = allocateService(usual, service({ type: 'NodePort', ports: [{ port: 1 }] }), random);
      return checkAllocation(usual, specOf(made)).length === 0;
    }),
  );
});

t.test(
  'allocateService keeps the free ports from earlier attempts, so it finds 20 ports in few attempts',
  async (t) => {
    const random = Math.random;
    const isTaken = (claim: string): boolean =>
      claim.startsWith('nodeports/') && Number(claim.slice(10)) % 2 === 0;
    const ports = Array.from({ length: 20 }, (_, index) => ({ port: index + 1, name: `p${index}` }));
    let free: ReadonlySet<string> = new Set();
    for (let attempt = 1; ; attempt += 1) {
      const claims = claimsOfService(
        allocateService(usual, service({ type: 'NodePort', ports }), random, free),
      );
      t.equal(claims.length, 21, 'the service claims an address and 20 different ports');
      if (!claims.some(isTaken)) break;
      t.ok(attempt < 30, `attempt ${attempt} drew a taken port, and the limit is 30 attempts`);
      free = new Set(claims.filter((claim) => !isTaken(claim)));
    }
  },
);

t.test(
  'allocation refuses IPv6, dual-stack, and addresses or ports that are taken or out of range',
  async (t) => {
    const sentences = (spec: object): readonly string[] =>
      checkAllocation(usual, spec as ServiceSpec).map(({ field, message }) => `${field}: ${message}`);
    t.same(sentences({ clusterIPs: ['10.96.0.1'], ipFamilies: ['IPv4'] }), []);
    const ports = [{ port: 1, nodePort: 1 }];
    t.same(
      sentences({ type: 'ClusterIP', ports }),
      [],
      'checkAllocation ignores the node port of a ClusterIP service, because checkService refuses it',
    );
    t.match(
      sentences({ type: 'LoadBalancer', allocateLoadBalancerNodePorts: false, ports }),
      [/^spec\.ports\[0\]\.nodePort: Invalid value: 1: provided port is not in the valid range/],
      'a node port is checked even if `allocateLoadBalancerNodePorts` is false',
    );
    t.same(sentences({ clusterIPs: ['192.0.2.1'] }), [
      'spec.clusterIPs: Invalid value: ["192.0.2.1"]: failed to allocate IP 192.0.2.1: the provided IP (192.0.2.1) is not in the valid range. The range of valid IPs is 10.96.0.0/12',
    ]);
    t.match(sentences({ clusterIPs: ['10.96.0.1', '2001:db8::1'] }), [/valid IPs is fd42:7472:6977::\/108$/]);
    t.same(sentences({ type: 'LoadBalancer', ports: [{ port: 80, nodePort: 80 }] }), [
      'spec.ports[0].nodePort: Invalid value: 80: provided port is not in the valid range. The range of valid ports is 30000-32767',
    ]);
    const taken = service({ clusterIPs: ['10.96.0.9'], ports: [{ port: 1, nodePort: 30_001 }] });
    t.match(serviceClaimError(taken, 'serviceips/10.96.0.9'), {
      field: 'spec.clusterIPs',
      message: /failed to allocate IP 10\.96\.0\.9: provided IP is already allocated/,
    });
    t.match(serviceClaimError(taken, 'nodeports/30001'), {
      field: 'spec.ports[0].nodePort',
      message: 'Invalid value: 30001: provided port is already allocated',
    });
  },
);
