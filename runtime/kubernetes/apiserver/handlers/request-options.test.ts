/** Tests options of requests through HTTP. */
import t from 'tap';
import { ApiError } from '../../api/status.ts';
import { openServer } from '../http/testing/open-server.ts';
import { noAdmission } from './admission.ts';
import { openKind } from './testing/open-kind.ts';

const maps = '/api/v1/namespaces/d/configmaps';
const map = (name: string, more: object = {}) => ({
  kind: 'ConfigMap',
  apiVersion: 'v1',
  metadata: { name, ...more },
});

t.test('orphanDependents chooses the propagation policy', async (t) => {
  const { ask } = await openServer(t);
  for (const name of ['a', 'b']) await ask('POST', maps, { body: map(name) });
  const remove = async (path: string, body?: object) =>
    JSON.parse((await ask('DELETE', `${maps}/${path}`, { body })).text);
  t.has(await remove('a?orphanDependents=True'), { metadata: { finalizers: ['orphan'] } });
  t.has(await remove('b', { orphanDependents: true }), { metadata: { finalizers: ['orphan'] } });
  t.has(await remove('b', { orphanDependents: true, propagationPolicy: 'Background' }), { code: 422 });
  t.has(await remove('b?uid=other'), { code: 409 }, 'preconditions may be in the query');
  t.has(await remove('a?orphanDependents=False'), { status: 'Success' });
});

t.test('deleting a collection obeys limit', async (t) => {
  const { ask } = await openServer(t);
  for (const name of ['a', 'b']) await ask('POST', maps, { body: map(name) });
  await ask('DELETE', `${maps}?limit=1`);
  t.has(JSON.parse((await ask('GET', maps)).text).items, { length: 1, 0: { metadata: { name: 'b' } } });
});

t.test('admission answers before a create with a resource version is refused', async (t) => {
  const { create } = await openKind(t, '', 'configmaps', false);
  const admission = { ...noAdmission, validate: () => Promise.reject(new ApiError('Forbidden', 'no')) };
  await t.rejects(create(map('a', { resourceVersion: '7' }), { admission }), { code: 403 });
  await t.rejects(create(map('a', { resourceVersion: '7' })), { code: 500 });
});
