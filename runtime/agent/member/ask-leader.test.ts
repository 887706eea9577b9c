import t from 'tap';
import { RpcError } from '../../peers/rpc.ts';
import type { NodeId } from '../../raft/types.ts';
import { askLeader, type LeaderRequest } from './ask-leader.ts';

/** A request that fails with each of the codes, and then succeeds. */
function failingWith(...codes: string[]): LeaderRequest {
  return {
    leader: () => 'aaaaaaaaaaaaaaaa' as NodeId,
    whyNoLeader: () => 'Two of three voters are offline.',
    send: async () => {
      const code = codes.shift();
      if (code !== undefined) throw new RpcError(code, 'It has failed.');
      return 'done';
    },
  };
}

t.test('askLeader repeats a request that no node has taken', async (t) => {
  t.equal(await askLeader(failingWith('notLeader', 'unreachable'), 60_000), 'done');
});

t.test('askLeader does not repeat a request that the leader may have carried out', async (t) => {
  for (const code of ['timeout', 'closed'])
    await t.rejects(askLeader(failingWith(code)), { code, message: /^It has failed.$/ });
});

t.test('askLeader gives up after its time, and says that nothing was done', async (t) => {
  await t.rejects(askLeader(failingWith('unreachable', 'unreachable', 'unreachable'), 50), {
    code: 'unreachable',
    message: 'It has failed. Nothing was done. Try again, or at another node.',
  });
  await t.rejects(askLeader({ ...failingWith(), leader: () => null }, 50), {
    code: 'unavailable',
    message: 'Two of three voters are offline. Nothing was done.',
  });
});
