import t from 'tap';
import {
  type ContainerRules,
  dockerAnnotation,
  portsCondition,
} from '../../../kubernetes/api/docker-rules.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { incomparableAspects, servingFindings } from './serving.ts';

const web = (rules: ContainerRules): ApiObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: {
    template: {
      metadata: { annotations: { [dockerAnnotation]: JSON.stringify({ containers: { web: rules } }) } },
    },
  },
});
const podWith = (status: object): Pod => ({
  metadata: {
    namespace: 'default',
    ownerReferences: [{ apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', uid: '', controller: true }],
  },
  status,
});
const inState = (state: object, lastState = {}) =>
  podWith({ containerStatuses: [{ name: 'web', ready: true, state, lastState }] });
const minute = (count: number) => new Date(count * 60_000).toISOString();
const subjects = (...given: Parameters<typeof servingFindings>) =>
  servingFindings(...given).map(({ subject }) => subject);

t.test(
  'closed ports are found also between two pods, and count only if they were checked before',
  async (t) => {
    const checked = web({ hasPortCheck: true });
    const ports = (status: string) => [podWith({ conditions: [{ type: portsCondition, status }] })];
    t.strictSame(subjects(checked, ports('True'), true), []);
    for (const pods of [ports('False'), []])
      t.strictSame(subjects(checked, pods, false), ['Deployment default/web (ports)']);
    t.strictSame(incomparableAspects([checked], [checked], [], 0), []);
    for (const before of [[], [web({})]])
      t.strictSame(incomparableAspects(before, [checked], [], 0), ['Deployment default/web (ports)']);
  },
);

t.test('an end counts only against a new version of a program that kept running', async (t) => {
  const service = web({ mayFinish: true });
  const ended = inState({ terminated: { exitCode: 0 } });
  t.strictSame(subjects(service, [ended], true), ['Deployment default/web (end)']);
  t.strictSame(subjects(service, [ended], false), []);
  const isExcused = (pod: Pod) => incomparableAspects([service], [service], [pod], 10 * 60_000).length > 0;
  t.ok(isExcused(ended));
  t.ok(isExcused(inState({ running: { startedAt: minute(9) } })));
  t.notOk(isExcused(inState({ running: { startedAt: minute(0) } })));
  const beforeBoot = { terminated: { startedAt: minute(0), finishedAt: minute(8) } };
  t.notOk(isExcused(inState({ running: { startedAt: minute(9) } }, beforeBoot)));
});
