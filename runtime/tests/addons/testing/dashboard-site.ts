/** The applications and users of the site that the dashboard's test shows. */
import { busyboxImage } from '../../../../image/local/up/testing/up-cluster.ts';

export const html = '<img src=x onerror=alert(1)><script>alert(2)</script>';

export function deployment(key: string, node: string, script: string, claimName?: string) {
  const [namespace, name] = key.split('/');
  const labels = { app: name };
  const volumeMounts = claimName && [{ name: 'data', mountPath: '/data' }];
  const spec = {
    nodeSelector: { 'kubernetes.io/hostname': node },
    terminationGracePeriodSeconds: 0,
    containers: [{ name, image: busyboxImage, command: ['sh', '-c', script], volumeMounts }],
    volumes: claimName && [{ name: 'data', persistentVolumeClaim: { claimName } }],
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { namespace, name, labels },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
}

const orders =
  'head -c 20000000 /dev/zero >/data/db; for i in $(seq 9999); do echo "order $i is paid"; sleep 3; done';

export const siteObjects = [
  ...['shop', 'office'].map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })),
  { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace: 'shop', name: 'clerk' } },
  {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata: { namespace: 'shop', name: 'clerks' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' },
    subjects: [
      { kind: 'ServiceAccount', name: 'clerk' },
      { kind: 'User', name: html },
    ],
  },
  {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace: 'shop', name: 'orders-data' },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '64Mi' } } },
  },
  deployment('shop/orders', 'node-1', orders, 'orders-data'),
  deployment('shop/menu-board', 'node-2', `echo '${html}'; sleep 9999`),
  deployment('office/payroll', 'node-2', 'sleep 9999'),
];

export const htmlEvent = {
  apiVersion: 'v1',
  kind: 'Event',
  metadata: { namespace: 'shop', name: 'menu-board.1' },
  involvedObject: { kind: 'Deployment', namespace: 'shop', name: 'menu-board' },
  message: html,
};

/** The API refuses HTML in names and labels, so the test writes this pod to the datastore. */
export const htmlPod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: 'shop', name: '<img src=x>', labels: { note: html } },
  spec: { nodeName: '', schedulerName: 'none', containers: [{ name: 'one', image: 'one' }] },
  status: { phase: 'Succeeded' },
};

export const tiedObjects = [deployment('shop/scales', 'node-3', 'sleep 9999')];
