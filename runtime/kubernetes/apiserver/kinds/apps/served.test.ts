/** Tests workloads through HTTP, with a real store. */
import t from 'tap';
import { openServer } from '../../http/testing/open-server.ts';
import { ObjectStore } from '../../storage/object-store.ts';

const labels = { app: 'a' };
const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } };

t.test('claim templates are served with their kind, but stored without it', async (t) => {
  const { ask, store } = await openServer(t);
  const path = '/apis/apps/v1/namespaces/d/statefulsets';
  const spec = {
    selector: { matchLabels: labels },
    template,
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1' } } },
      },
    ],
  };
  const body = { kind: 'StatefulSet', apiVersion: 'apps/v1', metadata: { name: 'a' }, spec };
  const made = JSON.parse((await ask('POST', path, { body })).text);
  t.has(made.spec.volumeClaimTemplates, [{ kind: 'PersistentVolumeClaim', apiVersion: 'v1' }]);
  t.same(JSON.parse((await ask('GET', path)).text).items[0].spec, made.spec);
  for (const sent of [body, made])
    t.same(JSON.parse((await ask('PUT', `${path}/a`, { body: sent })).text), made, 'nothing changes');
  const stored = await new ObjectStore({ store, prefix: '/registry/statefulsets/' }).get('d/a');
  t.match(Buffer.from(stored?.bytes ?? []).toString(), '"volumeClaimTemplates":[{"metadata":');
});

t.test('a job gets the labels of its pods only if it has none', async (t) => {
  const { ask } = await openServer(t);
  const spec = { template: { ...template, spec: { ...template.spec, restartPolicy: 'Never' } } };
  const labelsOf = async (metadata: object) => {
    const body = { kind: 'Job', apiVersion: 'batch/v1', metadata, spec };
    return JSON.parse((await ask('POST', '/apis/batch/v1/namespaces/d/jobs', { body })).text).metadata.labels;
  };
  t.same(await labelsOf({ name: 'a', labels }), labels);
  t.has(await labelsOf({ name: 'b' }), { ...labels, 'job-name': 'b' });
});
