import t from 'tap';
import { empty } from '../../../testing/empty.ts';
import type { Container, Pod, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { environmentOf, type PodSources } from './environment.ts';
import { hugePageLimits, resourcesOf } from './resources.ts';
import { securityOf } from './security.ts';

const gibibyte = 1024 ** 3;
const around = {
  hostAddresses: ['192.0.2.1'],
  podAddresses: ['10.42.0.2', 'fd42::2'],
  allocatable: { cpu: '4', memory: '2Gi' },
};
const service = (namespace: string, name: string, ports: readonly { name?: string; port: number }[]) => ({
  metadata: { namespace, name },
  spec: { clusterIP: '10.96.0.7', ports },
});
const sources: PodSources = {
  configMap: (name) => (name === 'settings' ? { data: { mode: 'fast', 'a=b': 'no name' } } : null),
  secret: (name) =>
    name === 'login' ? { data: { password: Buffer.from('s3cret').toString('base64') } } : null,
  services: [
    service('default', 'kubernetes', [{ name: 'https', port: 443 }]),
    service('d', 'my-web', [{ port: 80 }]),
    service('other', 'hidden', [{ port: 81 }]),
  ],
};

function podWith(
  container: Partial<Container>,
  spec: Partial<PodSpec> = {},
): { pod: Pod; container: Container } {
  const whole = { name: 'c', image: 'i', ...container };
  const metadata = { name: 'p', namespace: 'd', uid: 'u', labels: { app: 'x', tier: 'a "b"' } };
  return { pod: { metadata, spec: { containers: [whole], nodeName: 'n1', ...spec } }, container: whole };
}

function environment(container: Partial<Container>, spec: Partial<PodSpec> = {}): Record<string, string> {
  const { pod, container: whole } = podWith(container, spec);
  return Object.fromEntries(environmentOf(pod, whole, sources, around));
}

t.test(
  'environmentOf returns variables for the services of the namespace, and for the API server',
  async (t) => {
    t.same(environment({}), {
      KUBERNETES_SERVICE_HOST: '10.96.0.7',
      KUBERNETES_SERVICE_PORT: '443',
      KUBERNETES_SERVICE_PORT_HTTPS: '443',
      KUBERNETES_PORT: 'tcp://10.96.0.7:443',
      KUBERNETES_PORT_443_TCP: 'tcp://10.96.0.7:443',
      KUBERNETES_PORT_443_TCP_PROTO: 'tcp',
      KUBERNETES_PORT_443_TCP_PORT: '443',
      KUBERNETES_PORT_443_TCP_ADDR: '10.96.0.7',
      MY_WEB_SERVICE_HOST: '10.96.0.7',
      MY_WEB_SERVICE_PORT: '80',
      MY_WEB_PORT: 'tcp://10.96.0.7:80',
      MY_WEB_PORT_80_TCP: 'tcp://10.96.0.7:80',
      MY_WEB_PORT_80_TCP_PROTO: 'tcp',
      MY_WEB_PORT_80_TCP_PORT: '80',
      MY_WEB_PORT_80_TCP_ADDR: '10.96.0.7',
    });
    t.notOk('MY_WEB_PORT' in environment({}, { enableServiceLinks: false }));
  },
);

t.test('environmentOf reads objects, fields and earlier variables', async (t) => {
  const env: Container['env'] = [
    { name: 'GREETING', value: 'mode $(SET_mode), $(UNKNOWN), $$(SET_mode)' },
    { name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'login', key: 'password' } } },
    { name: 'OPTIONAL', valueFrom: { configMapKeyRef: { name: 'none', key: 'k', optional: true } } },
    { name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
    { name: 'ADDRESSES', valueFrom: { fieldRef: { fieldPath: 'status.podIPs' } } },
    { name: 'TIER', valueFrom: { fieldRef: { fieldPath: "metadata.labels['tier']" } } },
    { name: 'CPUS', valueFrom: { resourceFieldRef: { resource: 'limits.cpu' } } },
    { name: 'MEGABYTES', valueFrom: { resourceFieldRef: { resource: 'limits.memory', divisor: '1Mi' } } },
  ];
  const resources = { limits: { cpu: '1500m' } };
  const envFrom = [{ prefix: 'SET_', configMapRef: { name: 'settings' } }];
  t.match(environment({ env, envFrom, resources }), {
    GREETING: 'mode fast, $(UNKNOWN), $(SET_mode)',
    PASSWORD: 's3cret',
    NODE: 'n1',
    ADDRESSES: '10.42.0.2,fd42::2',
    TIER: 'a "b"',
    CPUS: /^2$/,
    MEGABYTES: /^2048$/,
  });
  t.notOk('OPTIONAL' in environment({ env }));
  t.notOk('SET_a=b' in environment({ envFrom }));
});

t.test('environmentOf names the object or key that is missing', async (t) => {
  const from = (valueFrom: NonNullable<Container['env']>[number]['valueFrom']) => () =>
    environment({ env: [{ name: 'X', valueFrom }] });
  t.throws(from({ configMapKeyRef: { name: 'none', key: 'k' } }), { message: 'configmap "none" not found' });
  t.throws(from({ secretKeyRef: { name: 'login', key: 'user' } }), {
    message: "couldn't find key user in Secret d/login",
  });
  t.throws(() => environment({ envFrom: [{ secretRef: { name: 'none' } }] }), {
    message: 'secret "none" not found',
  });
});

t.test(
  'resourcesOf returns limits, CPU shares, and a high OOM score for containers to be killed first',
  async (t) => {
    const of = (resources: Container['resources']) => {
      const { pod, container } = podWith({ resources });
      return resourcesOf(pod.spec as PodSpec, container, {
        memoryBytes: 4 * gibibyte,
        hasUnifiedGroups: true,
      });
    };
    t.match(of({}), { cpuQuota: 0, cpuShares: 2, memoryLimitInBytes: 0, oomScoreAdj: 1000 });
    const amounts = { cpu: '250m', memory: '1Gi' };
    t.match(of({ limits: amounts, requests: amounts }), {
      cpuQuota: 25_000,
      cpuShares: 256,
      memoryLimitInBytes: gibibyte,
      oomScoreAdj: -997,
    });
    t.match(of({ requests: amounts }), { cpuQuota: 0, oomScoreAdj: 750 });
  },
);

t.test('securityOf hides parts of /proc from containers, unless they are privileged', async (t) => {
  const of = (
    container: Partial<Container>,
    spec: Partial<PodSpec> = {},
    user = { uid: 0, username: '' },
  ) => {
    const { pod, container: whole } = podWith(container, spec);
    return securityOf(pod.spec as PodSpec, whole, user);
  };
  t.match(of({}), {
    privileged: false,
    seccomp: { profileType: 0 },
    namespaceOptions: { network: 0, pid: 1 },
  });
  for (const file of ['/proc/kcore', '/proc/interrupts']) t.ok(of({}).maskedPaths.includes(file));
  t.match(of({ securityContext: { privileged: true } }), { maskedPaths: empty, seccomp: { profileType: 1 } });
  const ofPod = { securityContext: { runAsUser: 5, fsGroup: 7, runAsNonRoot: true } };
  t.match(of({}, ofPod), { runAsUser: { value: 5 }, supplementalGroups: [7] });
  t.match(of({ securityContext: { runAsUser: 6, capabilities: { add: ['CAP_NET_ADMIN'] } } }, ofPod), {
    runAsUser: { value: 6 },
    capabilities: { addCapabilities: ['NET_ADMIN'] },
  });
  const group = { securityContext: { runAsGroup: 9 } };
  t.match(of(group, {}, { uid: 5, username: '' }), { runAsUser: { value: 5 }, runAsGroup: { value: 9 } });
  t.match(of(group, {}, { uid: null as never, username: 'web' }), { runAsUsername: 'web' });
  t.match(of(group, {}, { uid: null as never, username: '' }), { runAsUser: { value: 0 } });
  t.equal(of({}, {}, { uid: 5, username: '' }).runAsUser, undefined, 'the engine reads the image');
  const nonRoot = { securityContext: { runAsNonRoot: true } };
  t.throws(() => of(nonRoot), /image will run as root/);
  t.throws(() => of(nonRoot, {}, { uid: null as never, username: 'web' }), /non-numeric user \(web\)/);
});

t.test('a container may use only the huge pages in its limits', async (t) => {
  const main = { name: 'c', resources: { limits: { 'hugepages-2Mi': '4Mi' } } };
  t.same(hugePageLimits(main, { 'hugepages-2Mi': '1Gi', 'hugepages-1Gi': '2Gi', 'hugepages-64Ki': '0' }), [
    { pageSize: '2MB', limit: 4 << 20 },
    { pageSize: '1GB', limit: 0 },
  ]);
});
