import t from 'tap';
import { decideHealth } from './health.ts';

t.test('decideHealth blames a version in which a component fails, although its agent runs', async (t) => {
  const agent = { uptimeSeconds: 99, state: 'member', seesLeader: true, votersOnline: 3, voters: 3 } as const;
  t.equal(decideHealth({ agent, networkDevices: 1 }, null).kind, 'healthy');
  t.strictSame(
    decideHealth({ agent: { ...agent, failingComponents: ['rollout'] }, networkDevices: 1 }, null),
    {
      kind: 'unhealthy',
      why: 'the agent’s component "rollout" fails',
    },
  );
});
