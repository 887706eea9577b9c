import { hash } from 'node:crypto';
import t, { type Test } from 'tap';
import type { Config } from '../../config/schema.ts';
import { uncheckedWorkloads } from './unchecked-workloads.ts';

const main = { name: 'c', resources: { limits: { memory: '1Gi' }, requests: { memory: '1Gi' } } };
const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
const named = (name: string, more: object) => ({ metadata: { namespace: 'shop', name }, ...more });
const specOf = (more: object) => ({ containers: [main], ...more });
const deployment = (more: object) => named('web', { spec: { template: { spec: specOf(more) } } });
const podOf = (more: object, phase = 'Running') => ({
  metadata: {
    namespace: 'shop',
    name: 'web-abc-x',
    labels: { 'pod-template-hash': 'abc' },
    ownerReferences: [{ kind: 'ReplicaSet', name: 'web-abc', controller: true }],
  },
  spec: specOf(more),
  status: { phase },
});

/** @param exempt the workload as 0.5.0 has recorded it */
async function find(t: Test, objects: Record<string, readonly object[]>, exempt = 'shop/ReplicaSet/web') {
  const dataDirectory = t.testdir({ pods: { 'earlier-workloads': { [hash('sha256', exempt)]: '' } } });
  const all: typeof objects = {
    persistentvolumeclaims: [named('data', { spec: { volumeName: 'pv' } })],
    persistentvolumes: [named('pv', { spec: { local: { path: dataDirectory } } })],
    minions: [named('n', { status: { allocatable: { memory: '512Mi' } } })],
    ...objects,
  };
  const findings = await uncheckedWorkloads({
    config: { dataDirectory } as Config,
    get: async () => null,
    objects: async (prefix) => all[prefix.split('/')[2]!] ?? [],
  });
  return findings.join('\n');
}

const mounting = (mount: object) => ({ containers: [{ ...main, ...mount }], volumes });
for (const [spec, wanted] of [
  [{ containers: [{ name: 'c' }] }, /memory would be limited/],
  [
    { volumes, securityContext: { fsGroup: 5 } },
    /"data": to keep them, replace fsGroup by supplementalGroups: \[5\]/,
  ],
  [{ setHostnameAsFQDN: true, hostname: 'h'.repeat(60), subdomain: 's' }, /remove setHostnameAsFQDN/],
  [{ volumes: [{ name: 'v', emptyDir: { medium: 'Disk' } }] }, /medium "Disk"/],
  [{ volumes: [{ name: 'v', emptyDir: { medium: 'HugePages' } }] }, /medium "HugePages"/],
  [mounting({ volumeMounts: [{ name: 'data', subPathExpr: '$(A)' }] }), /A in a subPathExpr/],
  [mounting({ volumeDevices: [{ name: 'data' }] }), /list it only in volumeMounts/],
  [{ nodeName: 'n' }, /next pod would be refused/],
] as const)
  t.test(`an exempt workload is named if ${wanted.source}`, async (t) => {
    for (const pods of [[podOf(spec)], []]) {
      const text = await find(t, { deployments: [deployment(spec)], pods });
      t.match(text, /^Deployment shop\/web ran here/);
      t.match(text, wanted);
    }
    t.equal(await find(t, { deployments: [deployment(spec)] }, 'shop/ReplicaSet/deleted'), '');
  });

t.test('a workload for which the exemption changes nothing does not stop the update', async (t) => {
  const grouped = { volumes, securityContext: { fsGroup: 5 } };
  for (const spec of [
    {},
    { containers: [{ name: 'c' }], priority: 2e9 },
    { securityContext: { fsGroup: 5 } },
    { volumes, securityContext: { supplementalGroups: [5] } },
    { volumes, securityContext: { fsGroup: 5, fsGroupChangePolicy: 'OnRootMismatch' } },
    mounting({ env: [{ name: 'A', value: 'a' }], volumeMounts: [{ name: 'data', subPathExpr: '$(A)' }] }),
  ])
    t.equal(await find(t, { deployments: [deployment(spec)], pods: [podOf(spec)] }), '');
  const persistentvolumes = [named('pv', { spec: { hostPath: { path: '/' } } })];
  t.equal(await find(t, { pods: [podOf(grouped)], persistentvolumes }), '');
  t.equal(await find(t, { deployments: [deployment({})], pods: [podOf(grouped, 'Failed')] }), '');
  const unlimited = deployment({ containers: [{ name: 'c' }] });
  t.equal(await find(t, { deployments: [unlimited], pods: [podOf({})] }), '', 'a LimitRange sets the limit');
});
