import { MessageChannel } from 'node:worker_threads';
import t from 'tap';
import { Trigger } from '../base/repeat.ts';
import type { NodeId } from '../raft/types.ts';
import { Commands, OutcomeUnknownError } from './commands-in-flight.ts';
import { RemoteCore, serveCore } from './core-port.ts';
import { EmbeddedStore } from './embedded-store.ts';
import { LostError } from './pending-work.ts';
import type { Replica } from './replica.ts';
import { ReplicatedCore } from './replicated-core.ts';
import { decodeCommand, encodeBody } from './state-machine/command-codec.ts';
import type { CommandBody, CommandResult } from './state-machine/commands.ts';
import { decodeResult, encodeResult } from './state-machine/result-codec.ts';
import { openStateMachine } from './state-machine/state-machine.ts';
import { steppedClock } from './testing/stepped-clock.ts';

const body: CommandBody = { kind: 'compact', revision: 1 };
const done: CommandResult = { kind: 'done', revision: 1 };
const expired = {
  kind: 'refused',
  revision: 1,
  code: 'sessionExpired',
  reason: '',
  at: 0,
} as const satisfies CommandResult;

function begin(commands: Commands) {
  const { data, end } = commands.begin(encodeBody(body));
  const { session, sequence, acknowledged } = decodeCommand(data)!;
  return { session, sequence, acknowledged, end };
}

const follower = '00000000000000ff' as NodeId;

t.test('Commands acknowledges all commands before the oldest unanswered one', async (t) => {
  const commands = new Commands(() => 0.5);
  const [first, second, third] = [begin(commands), begin(commands), begin(commands)];
  first.end(done);
  third.end(done);
  t.match(begin(commands), { session: first.session, sequence: 4, acknowledged: 2 });
  second.end(null);
  t.match(begin(commands), { sequence: 5, acknowledged: 4 });
});

t.test(
  'Commands acknowledges nothing before the first result, because the session may be new to the replicas',
  async (t) => {
    const commands = new Commands(() => 0.5);
    begin(commands).end(null);
    begin(commands).end(null);
    const third = begin(commands);
    t.match(third, { sequence: 3, acknowledged: 1 });
    third.end(done);
    t.match(begin(commands), { sequence: 4, acknowledged: 4 });
  },
);

t.test('Commands starts a new session after the replicas have expired the current one', async (t) => {
  let draw = 0.1;
  const commands = new Commands(() => {
    draw += 0.1;
    return draw;
  });
  const first = begin(commands);
  const late = begin(commands);
  first.end(expired);
  const next = begin(commands);
  t.not(next.session, first.session);
  t.match(next, { sequence: 1, acknowledged: 1 });
  late.end(expired);
  t.equal(
    begin(commands).session,
    next.session,
    'a late refusal in the expired session does not end the new one',
  );
});

/** It advances with the turns of the event loop, so a busy host does not make it jump. */
const quickClock = steppedClock();
const ticking = setInterval(() => quickClock.advance(50), 1);
t.teardown(() => clearInterval(ticking));
const [self, other] = ['00000000000000aa', '00000000000000bb'] as NodeId[] as [NodeId, NodeId];

interface NodeOptions {
  readonly leader: NodeId;
  readonly propose?: Replica['propose'];
  readonly request?: (
    method: string,
    params: Record<string, unknown>,
    milliseconds: number,
  ) => Promise<unknown>;
  readonly obstacle?: string;
  readonly linearize?: () => Promise<boolean>;
  /** The result with which the replica applies a forwarded command. Default: it applies none. */
  readonly applied?: Promise<CommandResult>;
}

/**
 * Creates a core with a fake replica and fake peers, and a store that calls this core through a message port,
 * as in the agent.
 */
function nodeWith({
  leader,
  propose,
  request,
  obstacle,
  applied,
  linearize = async () => true,
}: NodeOptions) {
  const configuration = { voters: [self, other], outgoing: [], learners: [] };
  const role = leader === self ? 'leader' : 'follower';
  const replica = {
    electionMilliseconds: 500,
    status: () => ({ id: self, role, term: 1, leader, configuration }),
    machine: openStateMachine(':memory:'),
    changes: new Trigger(),
    propose,
    linearize,
    hurry: () => {},
    expectCommand: () => ({ result: applied ?? new Promise(() => {}), cancel: () => {} }),
    refusalOf: () => obstacle ?? null,
    obstacle: obstacle ?? null,
  } as unknown as Replica;
  const network = {
    leader: () => leader,
    request: (_: NodeId, method: string, params: Record<string, unknown>, milliseconds: number) =>
      request?.(method, params, milliseconds) ?? Promise.reject(new Error('nobody else')),
    explainUnavailable: () => 'no quorum',
    clusterId: () => '00000000000000cc',
    members: () => [],
  };
  const options = {
    version: '0',
    spaceLimitBytes: 2 ** 31,
    keepRevisions: 1e6,
    historySeconds: 300,
    log: () => {},
  };
  const core = new ReplicatedCore(replica, network, { clock: quickClock, random: Math.random, ...options });
  const { port1, port2 } = new MessageChannel();
  serveCore(port2, () => core);
  t.teardown(() => {
    core.close();
    port1.close();
  });
  return { core, store: new EmbeddedStore(new RemoteCore(port1), Math.random) };
}

function later<Result>(seconds: number, result: Result): Promise<Result> {
  return new Promise((resolve) => quickClock.after(seconds * 1_000, () => resolve(result)));
}

t.test('a write waits for a stalled log and is proposed only once', async (t) => {
  let proposals = 0;
  const { store } = nodeWith({
    leader: self,
    propose: () => {
      proposals += 1;
      return { kind: 'proposed', result: later(16, { kind: 'done', revision: 7 }) };
    },
  });
  t.same(await store.compact(1), { revision: 7 });
  t.equal(proposals, 1);
});

t.test('a write through a follower waits, and the leader proposes it only once', async (t) => {
  let proposals = 0;
  let isDone = false;
  const leading = nodeWith({
    leader: self,
    propose: () => {
      // Do not count proposals after the result. They are harmless, because a command is applied only once.
      if (!isDone) proposals += 1;
      const result = later<CommandResult>(16, { kind: 'done', revision: 7 });
      result.then(() => {
        isDone = true;
      });
      return { kind: 'proposed', result };
    },
  });
  const asked: string[] = [];
  const following = nodeWith({
    leader: other,
    request: async (method, params) => {
      asked.push(method);
      return encodeResult(decodeResult((await leading.core.serve(method, params, follower)) as Uint8Array));
    },
  });
  t.same(await following.store.compact(1), { revision: 7 });
  t.equal(proposals, 1);
  t.ok(asked.length > 5, 'the follower repeats its request');
});

t.test("a follower that has applied a write does not need the leader's answer", async (t) => {
  const request = () => new Promise(() => {});
  const { store } = nodeWith({ leader: other, request, applied: later(0.1, { kind: 'done', revision: 7 }) });
  t.same(await store.compact(1), { revision: 7 });
});

t.test('the leader answers late only if the follower allows it, which version 0.1.0 does not', async (t) => {
  const urgencies: unknown[] = [];
  const leading = nodeWith({
    leader: self,
    propose: (_data, urgency) => {
      urgencies.push(urgency);
      return { kind: 'proposed', result: Promise.resolve({ kind: 'done', revision: 7 }) };
    },
  });
  const sending = (fieldsOf: (params: Record<string, unknown>) => Record<string, unknown>) =>
    nodeWith({
      leader: other,
      request: async (method, params) => leading.core.serve(method, fieldsOf(params), follower),
    });
  await sending((params) => params).store.compact(1);
  await sending(({ command }) => ({ command })).store.compact(1);
  t.same(urgencies, ['late', 'now']);
});

t.test('a follower answers a compaction after it has applied the compaction itself', async (t) => {
  const steps: string[] = [];
  const { store } = nodeWith({
    leader: other,
    request: async () => encodeResult({ kind: 'done', revision: 0 }),
    linearize: async () => {
      await later(0.2, null);
      steps.push('applied');
      return true;
    },
  });
  t.same(await store.compact(1), { revision: 0 });
  t.same(steps, ['applied'], 'the follower waits until it has applied the compaction');
});

t.test(
  'a write through a follower is answered within five seconds if the first answer is lost',
  async (t) => {
    const { core } = nodeWith({
      leader: self,
      propose: () => ({ kind: 'proposed', result: later(0.1, { kind: 'done', revision: 7 }) }),
    });
    let requests = 0;
    const { store } = nodeWith({
      leader: other,
      request: async (method, params, milliseconds) => {
        const answer = await core.serve(method, params, follower);
        requests += 1;
        if (requests > 1) return answer;
        await later(milliseconds / 1000, null);
        throw Object.assign(new Error('no answer in time'), { code: 'timeout' });
      },
    });
    const started = quickClock.now();
    t.same(await store.compact(1), { revision: 7 });
    t.ok(quickClock.now() - started < 5_000);
  },
);

t.test('a failed write reports OutcomeUnknownError only if a node may have accepted the write', async (t) => {
  const started = quickClock.now();
  const never = new Promise<CommandResult>(() => {});
  const lost = () => Promise.reject(new LostError('the node stops'));
  const unknown: readonly NodeOptions[] = [
    { leader: self, propose: () => ({ kind: 'proposed', result: never }) },
    { leader: self, propose: () => ({ kind: 'proposed', result: lost() }) },
    { leader: other, request: () => Promise.reject(Object.assign(new Error('x'), { code: 'closed' })) },
  ];
  for (const options of unknown) {
    const error = await nodeWith(options)
      .store.compact(1)
      .catch((reason: unknown) => reason);
    t.ok(error instanceof OutcomeUnknownError);
    t.match(error, { code: 'unavailable', message: /may still be carried out/ });
  }
  t.ok(quickClock.now() - started > 3 * 60_000);
  const waiting: NodeOptions = { leader: self, propose: () => ({ kind: 'proposed', result: never }) };
  const onFullDisk = nodeWith({ ...waiting, obstacle: 'The disk is full.' }).store.compact(1);
  await t.rejects(onFullDisk, { message: /may still be carried out.* The disk is full\.$/ });
  const forgotten: CommandResult = { ...expired, revision: 0 };
  const answer = { kind: 'proposed', result: Promise.resolve(forgotten) } as const;
  const refused = nodeWith({ leader: self, propose: () => answer }).store.compact(1);
  t.ok((await refused.catch((reason: unknown) => reason)) instanceof OutcomeUnknownError);
  const full = nodeWith({ leader: self, obstacle: 'The disk is full.' });
  const notTaken: readonly NodeOptions[] = [
    { leader: self, propose: () => ({ kind: 'busy', reason: '' }) },
    {
      leader: other,
      request: () => Promise.reject(Object.assign(new Error('x'), { code: 'unreachable' })),
    },
    { leader: other, request: async (method, params) => full.core.serve(method, params, follower) },
  ];
  for (const options of notTaken) {
    const error = await nodeWith(options)
      .store.compact(1)
      .catch((reason: unknown) => reason);
    t.notOk(error instanceof OutcomeUnknownError);
    t.match(error, { code: 'unavailable', message: 'no quorum' });
  }
});
