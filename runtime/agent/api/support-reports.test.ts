import t from 'tap';
import type { Server } from '../../components/component.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { textAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { agentMethods } from '../methods.ts';
import { supportReport } from './support-reports.ts';

function report(part: string, items: readonly object[], next = ''): Promise<string> {
  const list = async () => ({
    items: items as ApiObject[],
    continue: next,
    resourceVersion: '1',
    remaining: 0,
  });
  const server: Server = {
    handleAs: async (_, { query }) => textAnswer(200, `log of ${query.get('container')}`),
  };
  return supportReport(
    { server, client: { list: list as ApiClient['list'] }, dataDirectory: '.', use: null },
    agentMethods.parse('support.report', { part }).part,
  );
}

t.test('supportReport leaves out the fields that can contain passwords', async (t) => {
  const secret = 'hunter2';
  const container = { name: 'db', image: 'db:1', env: [{ name: 'P', value: secret }], args: [secret] };
  const pod = {
    metadata: { name: 'p', annotations: { applied: secret } },
    spec: { containers: [container], volumes: [{ name: 'v', csi: { volumeAttributes: { secret } } }] },
    status: { containerStatuses: [{ lastState: { terminated: { reason: 'OOMKilled', message: secret } } }] },
  };
  const events = [
    { reason: 'Unhealthy', message: `Liveness probe failed: ${secret}` },
    { reason: 'FailedPreStopHook', message: secret },
    { reason: 'Evicted', message: 'low on memory' },
  ];
  const text = (await report('pods', [pod])) + (await report('events', events));
  t.match(text, /db:1.*OOMKilled.*Liveness probe failed.*FailedPreStopHook.*low on memory/s);
  t.notMatch(text, secret);
});

t.test('supportReport limits its size, and describes a machine without containers', async (t) => {
  t.match(
    (await report('events', [{ message: 'x'.repeat(300_000) }], 'more')).slice(-30),
    '{"truncated":true}',
  );
  t.match(await report('disk', []), /free: \d+Mi.*runs no containers/s);
  t.match(await report('memory', []), 'MemAvailable');
  await t.rejects(async () => report('secrets', []), /part: must be/);
});

t.test('supportReport has the last lines of failed containers, and of no others', async (t) => {
  const containerStatuses = [
    { name: 'well', ready: true, state: { running: {} } },
    { name: 'finished', state: { terminated: { exitCode: 0 } } },
    { name: 'till', state: { waiting: {} }, lastState: { terminated: { exitCode: 1 } } },
  ];
  const pod = { metadata: { namespace: 'shop', name: 'a' }, status: { containerStatuses } };
  t.match(await report('failures', [pod]), /^==> shop\/a, container till\nlog of till\n\nShown: 1 of 1/);
});
