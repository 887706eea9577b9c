/** Tests updates under 1.36 of objects that were stored under 1.32. */
import '../../../testing/oldest-release.ts';
import t from 'tap';
import { serveRelease } from '../../../base/kubernetes-release.ts';
import { readGenerated, typesFile } from '../../api/schemas/generated-files.ts';
import { Registry } from '../../api/schemas/registry.ts';
import { openServer } from '../http/testing/open-server.ts';
import { convertStored } from '../kinds/convert.ts';
import { strategyOf } from '../kinds/strategies.ts';
import { patched } from '../kinds/testing/strategy-steps.ts';
import { cronJob, deployment, job, statefulSet, template } from '../kinds/testing/workloads.ts';
import { builtInGroupVersions } from '../resources/built-in.ts';
import { subresources } from '../subresources/all.ts';
import { openKinds } from './kinds.ts';
import { registry } from './testing/open-kind.ts';

const oldAddress = { hostAliases: [{ ip: '010.0.0.1' }] };
const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1' } } };
const volumes = [{ name: 'v', ephemeral: { volumeClaimTemplate: { spec: claim } } }];
const objects = {
  'apis/apps/v1/namespaces/d/deployments': patched(deployment, { spec: { template: { spec: oldAddress } } }),
  'apis/apps/v1/namespaces/d/statefulsets': patched(statefulSet, {
    spec: { serviceName: 'A.b', volumeClaimTemplates: [{ metadata: { name: 'v' } }] },
  }),
  'apis/batch/v1/namespaces/d/jobs': job,
  'apis/batch/v1/namespaces/d/cronjobs': cronJob,
  'api/v1/namespaces/d/pods': {
    kind: 'Pod',
    apiVersion: 'v1',
    spec: { ...template.spec, ...oldAddress, volumes },
  },
  'api/v1/namespaces/d/services': {
    kind: 'Service',
    apiVersion: 'v1',
    spec: { clusterIP: '10.96.0.07', ports: [{ port: 80 }] },
  },
};

t.test('objects of 1.32 can be updated, scaled and deleted, but get no new faults', async (t) => {
  const before = await openServer(t, { registry });
  for (const [path, object] of Object.entries(objects)) {
    const body = { ...object, metadata: { name: 'a', finalizers: ['a.io/b'] } };
    t.equal((await before.ask('POST', `/${path}`, { body })).code, 201, path);
  }
  serveRelease('1.36');
  const shared = { store: before.store, registry: new Registry(readGenerated(typesFile).toString()) };
  const kinds = openKinds({
    ...shared,
    groupVersions: builtInGroupVersions(),
    strategyOf,
    convert: convertStored,
  });
  const { ask } = await openServer(t, { ...shared, kinds, special: subresources });
  const headers = { 'content-type': 'application/merge-patch+json' };
  const patch = async (path: string, body: object) =>
    JSON.parse((await ask('PATCH', `/${path}`, { body, headers })).text);

  for (const path of Object.keys(objects)) {
    const { metadata, message } = await patch(`${path}/a`, { metadata: { labels: { new: 'x' } } });
    t.same([message, metadata.generation ?? 1], [undefined, 1], path);
    t.equal((await patch(`${path}/a/status`, { status: {} })).message, undefined);
  }
  const web = 'apis/apps/v1/namespaces/d/deployments/a';
  t.match(await patch(`${web}/scale`, { spec: { replicas: 3 } }), { spec: { replicas: 3 } });
  const hostAliases = [{ ip: '010.0.0.2' }, ...oldAddress.hostAliases];
  t.match(
    (await patch(web, { spec: { template: { spec: { hostAliases } } } })).message,
    /invalid: spec.*"010.0.0.2": must not have leading 0s$/,
  );
  t.match(
    (await patch('api/v1/namespaces/d/services/a', { spec: { ports: null } })).message,
    'spec.ports: Required',
  );
  for (const path of Object.keys(objects)) {
    await ask('DELETE', `/${path}/a`);
    await patch(`${path}/a`, { metadata: { finalizers: null } });
    t.equal((await ask('GET', `/${path}/a`)).code, 404, path);
  }
});
