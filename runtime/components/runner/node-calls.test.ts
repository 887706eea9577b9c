import t from 'tap';
import type { NodeCall, Server } from '../component.ts';
import type { FollowedMembers } from './members.ts';
import { answerCall, callNode } from './node-calls.ts';

const members = {
  isOnline: (name: string) => name === 'n1',
  versionOf: (name: string) => (name === 'old' ? '0.2.0' : '0.10.0'),
} as unknown as FollowedMembers;
const call = (handleAs: Server['handleAs'], node = 'n1') =>
  callNode({ server: { handleAs }, members }, node, 'echo', { a: 1 }, new AbortController().signal);
const serving =
  (handler: NodeCall, other = {}): Server['handleAs'] =>
  (user, request) =>
    answerCall(handler, request, { ...user, ...other });
const echo: NodeCall = async (params) => params;

t.test('callNode returns the result, or says why there is none', async (t) => {
  t.same(await call(serving(echo)), { a: 1 });
  await t.rejects(call(serving(() => Promise.reject(new Error('Full.')))), { message: 'Full.' });
  await t.rejects(call(serving(echo), 'n2'), /n2 is offline/);
  await t.rejects(call(serving(echo), 'old'), /earlier version/);
});

t.test('the right to nodes/proxy is not enough for a call', async (t) => {
  await t.rejects(call(serving(echo, { name: 'alice' })), /only members/);
});
