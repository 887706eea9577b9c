/**
 * Kubernetes' conformance tests of CronJobs, and of the whole life of Deployments, ControllerRevisions and
 * endpoints. The nodes exist only in the API. CronJobs start once a minute, so these tests take minutes.
 */
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { addFakeNodes } from './testing/fake-nodes.ts';
import { core, pod, strategic } from './testing/objects.ts';
import { type Json, openCluster } from './testing/open-cluster.ts';

t.setTimeout(900_000);
const cluster = await openCluster(t);
const { ask, patch, watch, namespace: makeNamespace } = cluster;
const { names, running } = await addFakeNodes(t, cluster, ['fake-1', 'fake-2']);

const labels = { 'test-lifecycle': 'yes' };
const selector = { matchLabels: labels };
const template = (container: Json = {}) => ({
  metadata: { labels },
  spec: { terminationGracePeriodSeconds: 0, ...pod('any', container).spec },
});
const pathOf = (root: string, namespace: string, resource: string): string =>
  `${root}/namespaces/${namespace}/${resource}`;
const list = async (path: string): Promise<readonly Json[]> => (await ask('GET', path)).object.items ?? [];

async function make(
  path: string,
  apiVersion: string,
  kind: string,
  name: string,
  more: Json,
): Promise<string> {
  const { metadata, ...rest } = more;
  const body = { apiVersion, kind, metadata: { name, ...metadata }, ...rest };
  const { code, text } = await ask('POST', path, { body });
  if (code !== 201) throw new Error(text);
  return `${path}/${name}`;
}

await t.test('there are at least two nodes without taints that accept pods', async (t) => {
  const nodes = await list(`${core}/nodes`);
  const fitting = nodes.filter(({ spec }) => !spec.unschedulable && (spec.taints ?? []).length === 0);
  t.ok(fitting.length >= 2);
  t.same(fitting.map(({ metadata }) => metadata.name).sort(), names.toSorted());
});

await t.test('CronJobs start, forbid, replace and suspend their jobs', async (t) => {
  const namespace = await makeNamespace('cron');
  const cronJobs = pathOf('/apis/batch/v1', namespace, 'cronjobs');
  const jobs = pathOf('/apis/batch/v1', namespace, 'jobs');
  const open = async (concurrencyPolicy: string, more: Json = {}) => {
    const name = `${concurrencyPolicy.toLowerCase()}${more.suspend ? '-suspended' : ''}`;
    const jobTemplate = {
      spec: { template: { spec: { ...template({ command: ['run'] }).spec, restartPolicy: 'OnFailure' } } },
    };
    const spec = { schedule: '*/1 * * * ?', concurrencyPolicy, jobTemplate, ...more };
    const path = await make(cronJobs, 'batch/v1', 'CronJob', name, { spec });
    const active = async (): Promise<readonly Json[]> => (await ask('GET', path)).object.status?.active ?? [];
    const own = async (): Promise<readonly Json[]> =>
      (await list(jobs)).filter(({ metadata }) => metadata.ownerReferences?.[0]?.name === name);
    return { active, own };
  };
  const [allowed, forbidden, replaced, suspended] = await Promise.all([
    open('Allow'),
    open('Forbid'),
    open('Replace'),
    open('Allow', { suspend: true }),
  ]);
  const nothingHappens = async (seconds: number, happens: () => Promise<boolean>): Promise<boolean> => {
    const endMs = performance.now() + seconds * 1_000;
    while (performance.now() < endMs) {
      if (await happens()) return false;
      await new Promise((resolve) => setTimeout(resolve, 2_000));
    }
    return true;
  };
  await Promise.all([
    (async () => {
      await until('two jobs are active', async () => (await allowed.active()).length >= 2, 300);
      t.ok((await allowed.own()).length >= 2, 'jobs run at the same time');
    })(),
    (async () => {
      await until('a job is active', async () => (await forbidden.active()).length === 1, 300);
      t.equal((await forbidden.own()).length, 1);
      t.ok(
        await nothingHappens(300, async () => (await forbidden.active()).length > 1),
        'no second job starts while the first one runs',
      );
    })(),
    (async () => {
      const [first] = await until(
        'a job is active',
        async () => {
          const found = await replaced.active();
          return found.length === 1 && found;
        },
        300,
      );
      await until(
        'another job replaces the active one',
        async () => {
          const found = await replaced.active();
          return found.length === 1 && found[0].name !== first.name;
        },
        300,
      );
      t.equal((await replaced.own()).filter(({ metadata }) => !metadata.deletionTimestamp).length, 1);
    })(),
    (async () => {
      const isIdle = await nothingHappens(300, async () => (await suspended.active()).length > 0);
      t.ok(isIdle, 'a suspended CronJob starts no job');
      t.equal((await suspended.own()).length, 0);
    })(),
  ]);
});

await t.test('a Deployment can be created, patched, updated and deleted', async (t) => {
  const namespace = await makeNamespace('deployment');
  const deployments = pathOf('/apis/apps/v1', namespace, 'deployments');
  const all = `/apis/apps/v1/deployments?labelSelector=${encodeURIComponent('test-lifecycle=yes')}`;
  const events = await watch(`${deployments}?labelSelector=${encodeURIComponent('test-lifecycle=yes')}`);
  const spec = { replicas: 1, selector, template: template({ image: 'one' }) };
  const path = await make(deployments, 'apps/v1', 'Deployment', 'test', { metadata: { labels }, spec });
  await events.saw('ADDED', 'test');
  const ready = (replicas: number) =>
    until(`${replicas} replicas are ready`, async () => {
      const { object } = await ask('GET', path);
      return object.status?.readyReplicas === replicas && object;
    });
  await ready(1);
  const containers = [{ name: 'c', image: 'two' }];
  const changed = {
    metadata: { labels: { 'test-deployment': 'patched' } },
    spec: { replicas: 2, template: { spec: { containers } } },
  };
  t.equal((await patch(path, changed, strategic)).code, 200);
  const found = await ready(2);
  t.match(found, changed);
  t.equal((await list(all)).filter(({ metadata }) => metadata.namespace === namespace).length, 1);
  const updated = await until('the update is accepted', async () => {
    const { object } = await ask('GET', path);
    object.metadata.labels['test-deployment'] = 'updated';
    object.spec.template.spec.containers[0].image = 'three';
    const reply = await ask('PUT', path, { body: object });
    return reply.code !== 409 && reply;
  });
  t.match(updated, { code: 200, object: { metadata: { labels: { 'test-deployment': 'updated' } } } });
  await ready(2);
  const status = { conditions: [{ type: 'Available', status: 'False' }] };
  const shown = await patch(`${path}/status`, { status }, strategic);
  t.match(shown.object.status, { conditions: [{ type: 'Available' }] });
  await until('the controller corrects the status', async () => {
    const { conditions = [] } = (await ask('GET', `${path}/status`)).object.status;
    return conditions.some(({ type, status: value }: Json) => type === 'Available' && value === 'True');
  });
  t.equal((await ask('DELETE', `${deployments}?labelSelector=test-lifecycle%3Dyes`)).code, 200);
  await events.saw('DELETED', 'test');
  events.close();
});

await t.test('a ControllerRevision can be created, patched, updated and deleted', async (t) => {
  const namespace = await makeNamespace('revisions');
  const daemons = pathOf('/apis/apps/v1', namespace, 'daemonsets');
  const revisions = pathOf('/apis/apps/v1', namespace, 'controllerrevisions');
  const selected = `${revisions}?labelSelector=test-lifecycle%3Dyes`;
  const spec = { selector, template: template({ image: 'one' }) };
  const daemon = await make(daemons, 'apps/v1', 'DaemonSet', 'ds', { metadata: { labels }, spec });
  await until('each node has a ready pod', async () => {
    const { status } = (await ask('GET', daemon)).object;
    return (status?.numberReady ?? 0) >= names.length;
  });
  const [initial] = await until('there is a revision', async () => {
    const found = await list(selected);
    return found.length === 1 && found;
  });
  t.match(initial.metadata.ownerReferences, [{ kind: 'DaemonSet', name: 'ds', controller: true }]);
  const first = `${revisions}/${initial.metadata.name}`;
  const marked = await patch(first, { metadata: { labels: { [initial.metadata.name]: 'patched' } } });
  t.equal(marked.object.metadata.labels[initial.metadata.name], 'patched');
  const { ownerReferences } = initial.metadata;
  const copy = { metadata: { labels, ownerReferences }, data: initial.data, revision: initial.revision + 1 };
  const second = await make(revisions, 'apps/v1', 'ControllerRevision', 'ds-copy', copy);
  await until('there are two revisions', async () => (await list(selected)).length === 2);
  t.equal((await ask('DELETE', first)).code, 200);
  await until('there is one revision', async () => (await list(selected)).length === 1);
  const { object } = await ask('GET', second);
  object.metadata.labels['ds-copy'] = 'updated';
  t.equal((await ask('PUT', second, { body: object })).object.metadata.labels['ds-copy'], 'updated');
  await patch(daemon, { spec: { template: { spec: { terminationGracePeriodSeconds: 1 } } } });
  await until('the new template has a revision', async () => (await list(selected)).length === 2);
  t.equal((await ask('DELETE', `${revisions}?labelSelector=ds-copy%3Dupdated`)).code, 200);
  await until('only the newest revision is left', async () => {
    const found = await list(selected);
    return found.length === 1 && found[0].revision === initial.revision + 2;
  });
  t.pass('the collection was deleted by its label');
});

await t.test('Endpoints and EndpointSlices follow their Service', async (t) => {
  const namespace = await makeNamespace('endpoints');
  const services = pathOf('/api/v1', namespace, 'services');
  const endpoints = pathOf('/api/v1', namespace, 'endpoints');
  const slicesOf = (name: string) =>
    list(
      `${pathOf('/apis/discovery.k8s.io/v1', namespace, 'endpointslices')}?labelSelector=kubernetes.io%2Fservice-name%3D${name}`,
    );
  const ports = [{ name: 'example', port: 80, protocol: 'TCP' }];
  const empty = await make(services, 'v1', 'Service', 'empty', { spec: { selector: { none: 'x' }, ports } });
  await until('the Endpoints and the EndpointSlice exist without addresses', async () => {
    const { code, object } = await ask('GET', `${endpoints}/empty`);
    const slices = await slicesOf('empty');
    return code === 200 && !object.subsets && slices.length === 1 && (slices[0].endpoints ?? []).length === 0;
  });
  await ask('DELETE', empty);
  await until('the Endpoints and the EndpointSlice are deleted', async () => {
    const { code } = await ask('GET', `${endpoints}/empty`);
    return code === 404 && (await slicesOf('empty')).length === 0;
  });
  await ask('POST', pathOf('/api/v1', namespace, 'pods'), { body: pod('served', {}, {}, { labels }) });
  await running(namespace, 'served');
  await make(services, 'v1', 'Service', 'served', { spec: { selector: labels, ports } });
  await until('the pod is an endpoint', async () => {
    const { object } = await ask('GET', `${endpoints}/served`);
    const [slice] = await slicesOf('served');
    const isInSlice = slice?.endpoints?.[0]?.targetRef?.name === 'served';
    return isInSlice && object.subsets?.[0]?.addresses?.[0]?.targetRef?.name === 'served';
  });
  await make(services, 'v1', 'Service', 'mirrored', { spec: { ports } });
  const subsets = [{ addresses: [{ ip: '192.0.2.10' }], ports }];
  const custom = await make(endpoints, 'v1', 'Endpoints', 'mirrored', { subsets });
  const mirrored = (address: string) =>
    until(`the slice has ${address}`, async () => {
      const [slice] = await slicesOf('mirrored');
      return slice?.endpoints?.[0]?.addresses?.[0] === address && slice;
    });
  const slice = await mirrored('192.0.2.10');
  t.match(slice.ports, [{ name: 'example', port: 80, protocol: 'TCP' }]);
  t.match(slice.metadata.labels['endpointslice.kubernetes.io/managed-by'], /endpointslicemirroring/);
  await patch(custom, { subsets: [{ addresses: [{ ip: '192.0.2.11' }], ports }] });
  await mirrored('192.0.2.11');
  await ask('DELETE', custom);
  await until('the mirrored slice is deleted', async () => (await slicesOf('mirrored')).length === 0);
});

await t.test('a job ignores pods that ended because of a disruption', async (t) => {
  const namespace = await makeNamespace('disruption');
  const jobs = pathOf('/apis/batch/v1', namespace, 'jobs');
  const pods = pathOf('/api/v1', namespace, 'pods');
  const onPodConditions = [{ type: 'DisruptionTarget', status: 'True' }];
  const podFailurePolicy = { rules: [{ action: 'Ignore', onPodConditions }] };
  const own = { spec: { ...template({ command: ['run'] }).spec, restartPolicy: 'Never' } };
  const spec = { backoffLimit: 0, podFailurePolicy, template: own };
  const path = await make(jobs, 'batch/v1', 'Job', 'j', { spec });
  const live = async (): Promise<Json> =>
    (await list(pods)).find(
      ({ metadata, status }) => !metadata.deletionTimestamp && status.phase === 'Running',
    );
  const first = await until('the pod runs', live);
  const { name } = first.metadata;
  const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
  t.equal((await ask('POST', `${pods}/${name}/eviction`, { body })).code, 201);
  const second = await until('another pod runs', async () => {
    const found = await live();
    return found !== undefined && found.metadata.name !== name && found;
  });
  await patch(`${pods}/${second.metadata.name}/status`, { status: { phase: 'Succeeded' } }, strategic);
  const { status } = await until('the job is complete', async () => {
    const { object } = await ask('GET', path);
    return object.status?.conditions?.some(({ type }: Json) => type === 'Complete') && object;
  });
  t.equal(status.succeeded, 1);
  t.notOk(status.failed, 'the evicted pod does not count as failed');
});
