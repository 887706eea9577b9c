import { mock } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import { textAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import type { NodeCall, Server } from '../component.ts';
import type { FollowedMembers } from '../nodes/members.ts';
import { answerCall, callNode } from './node-calls.ts';

const members = { isOnline: (name: string) => name === 'n1' } as unknown as FollowedMembers;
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
  await t.rejects(
    call(async () => textAnswer(503, 'refused')),
    /n1 has not answered \(refused\)/,
  );
});

t.test('the right to nodes/proxy is not enough for a call', async (t) => {
  await t.rejects(call(serving(echo, { name: 'alice' })), /only members/);
});

t.test('a running call outlasts a short time offline, and ends after a longer one', async (t) => {
  mock.timers.enable({ apis: ['setInterval'] });
  t.teardown(() => mock.timers.reset());
  let isOnline = true;
  let ended = '';
  const services = {
    server: { handleAs: () => new Promise<never>(() => {}) },
    members: { isOnline: () => isOnline },
  };
  callNode(services, 'n1', 'echo', {}, new AbortController().signal).catch((error: Error) => {
    ended = error.message;
  });
  const after = async (seconds: number, state: boolean): Promise<string> => {
    isOnline = state;
    mock.timers.tick(seconds * 1000);
    await setImmediate();
    return ended;
  };
  t.same([await after(10, false), await after(5, true), await after(10, false)], ['', '', '']);
  t.equal(await after(5, false), 'n1 is offline.');
});
