import t from 'tap';
import { localCall } from '../../admin/server.ts';
import { roleNeededFor, withinRole } from './operator-rights.ts';

t.test('roleNeededFor asks for the role full unless a request is listed', async (t) => {
  const requests = [
    ['constructor', {}],
    ['of.a.later.version', {}],
    ['certificate', {}],
    ['kv.get', {}],
    ['monitoring.grafana', {}],
    ['backups.delete', {}],
    ['restore.namespace', { isPlan: true }],
    ['restore.secretKeys', {}],
    ['token', { action: 'create' }],
    ['team', { action: ['list'] }],
    ['logs', { unit: 'audit' }],
    ['backup.open', { password: 'mine' }],
    ['dashboard.links', { user: 'x', groups: ['system:masters'] }],
  ] as const;
  for (const [method, params] of requests) t.equal(await roleNeededFor({ method, params }), 'full', method);
});

t.test('withinRole hides credentials in URLs from limited operators', async (t) => {
  const answer = async () => ({ text: 'to https://me:word@ntfy.example/topic?sig=1 failed' });
  const ask = (role: string) => withinRole({ ...localCall('config.show'), role }, answer);
  t.same(await ask('full'), await answer());
  t.same(await ask('read'), { text: 'to https://ntfy.example/(removed) failed' });
  await t.rejects(ask('unknown'), { code: 'forbidden' });
});
