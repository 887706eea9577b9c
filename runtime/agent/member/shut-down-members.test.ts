import { readdirSync } from 'node:fs';
import t from 'tap';
import { RpcError } from '../../peers/rpc.ts';
import { shutDownMachine, shutDownMembers } from './shut-down-members.ts';

t.test('only a machine with a power switch asks for its shutdown', async (t) => {
  const folder = t.testdir();
  const paths = { siteShutdown: `${folder}/site`, powerRequests: { shutdown: `${folder}/off`, reboot: '' } };
  t.equal(shutDownMachine({ isMeant: true }, false, paths).state, 'unable');
  t.equal(shutDownMachine({ isMeant: false }, true, paths).state, 'ready');
  t.strictSame(readdirSync(folder), []);
  t.equal(shutDownMachine({ isMeant: true }, true, paths).state, 'off');
  t.strictSame(readdirSync(folder), ['off', 'site']);
});

t.test('the asked member is the last, also if others fail', async (t) => {
  const told: string[] = [];
  const send = async (id: string) => {
    told.push(id);
    if (id === 'b' || id === 'c') throw new RpcError('timeout', '');
    return { state: 'off' };
  };
  const nodes = ['a', 'b', 'c', 'd', 'e'].map((id) => ({ id, name: id }));
  const outcomes = await shutDownMembers({ nodes, ownId: 'a', send }, ['a', 'b', 'c', 'd']);
  t.strictSame(told, ['b', 'c', 'd', 'a']);
  t.strictSame(
    outcomes.map(({ state }) => state),
    ['off', 'unreachable', 'unreachable', 'off'],
  );
});
