/**
 * One side of the benchmark: a datastore of several processes on this machine, which can be started, killed
 * and measured.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { realClock } from '../../datastore/clock.ts';
import { openEtcdStore } from '../../datastore/etcd/etcd-store.ts';
import type { StoreStatus } from '../../datastore/store.ts';

export interface Member {
  /** The address for clients, in the form that gRPC uses. */
  readonly endpoint: string;
  /** The process ID; null while the member is stopped. */
  pid(): number | null;
  start(): Promise<void>;
}

export interface Subject {
  readonly name: 'trivet' | 'etcd';
  readonly members: readonly Member[];
  close(): Promise<void>;
}

const waitLimitMilliseconds = 60_000;

/** Asks one member for its status. Rejects if the member does not answer within two seconds. */
export async function statusOf(member: Member): Promise<StoreStatus> {
  const store = openEtcdStore({
    endpoints: [member.endpoint],
    dependencies: { clock: realClock, random: Math.random },
    limitMilliseconds: 2_000,
  });
  try {
    return await store.status();
  } finally {
    await store.close();
  }
}

/** Waits until all members agree on the leader and have nearly all of its data. Returns the leader. */
export async function leaderOf(subject: Subject): Promise<Member> {
  const deadline = performance.now() + waitLimitMilliseconds;
  let last: unknown = 'no leader is known';
  while (performance.now() < deadline) {
    try {
      const statuses = await Promise.all(subject.members.map(statusOf));
      const leader = statuses.findIndex((status) => status.memberId === status.leader);
      const newest = Math.max(...statuses.map((status) => status.appliedIndex));
      const agreed = statuses.every((status) => status.leader === statuses[leader]?.memberId);
      const caughtUp = statuses.every((status) => newest - status.appliedIndex < 50 && !status.learner);
      if (leader >= 0 && agreed && caughtUp) return subject.members[leader]!;
    } catch (error) {
      last = error;
    }
    await sleep(50);
  }
  throw new Error(`${subject.name} did not recover within 60 s: ${String(last)}`);
}

/** Resolves when every member votes and has nearly all of the leader's data, as before a fault. */
export async function untilWhole(subject: Subject): Promise<void> {
  await leaderOf(subject);
}

export async function untilGone(pid: number): Promise<void> {
  const deadline = performance.now() + waitLimitMilliseconds;
  while (isAlive(pid)) {
    if (performance.now() > deadline) throw new Error(`process ${pid} did not end within 60 s`);
    await sleep(5);
  }
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}
