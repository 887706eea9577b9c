/**
 * Answers the questions of the kernel, which `drbd-handler` passes on. An answer is the handler's exit code.
 */
import path from 'node:path';
import { pause } from '../../../base/clock.ts';
import { rmSync } from '../../../base/host/files.ts';
import { createServer } from '../../../base/host/sockets.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { answerKernel, type KernelQuestion } from '../arbiter.ts';
import { originOf } from '../volume-object.ts';
import type { StorageNode } from './copy-actor.ts';
import type { Replica } from './replica.ts';

/** 4 means that the peer is outdated. */
const permits: Readonly<Record<KernelQuestion, string>> = { 'fence-peer': '4', 'before-resync-source': '0' };
const refusal = '1';
const retryMilliseconds = 250;

export function serveHandler(node: StorageNode, find: (minor: number) => Replica | undefined): void {
  const { directories, log, signal } = node;
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy());
    socket.once('data', async (line) => {
      const [, event, minor] = /^(fence-peer|before-resync-source) \w+-(\d+)\n/.exec(String(line)) ?? [];
      const question = event as KernelQuestion;
      const replica = find(Number(minor));
      const isPermitted =
        replica !== undefined && (await decide(node, replica, question)) && replica.actor.permits.pass();
      log.info({ volume: replica?.name, question, isPermitted }, 'the arbiter has answered the kernel');
      // Without an answer, the handler asks the next agent.
      socket.end(isPermitted ? permits[question] : signal.aborted ? '' : refusal);
    });
  });
  const file = path.join(directories.run, 'handler.sock');
  rmSync(file, { force: true });
  server.listen({ path: file, signal });
}

async function decide(
  node: StorageNode,
  { name, actor }: Replica,
  question: KernelQuestion,
): Promise<boolean> {
  const { records, clusterId, clock, signal } = node;
  while (!signal.aborted) {
    try {
      const volume = await records.read(name);
      const record = recordOf(volume);
      if (volume === null || record === null || !actor.permits.isOpen()) return false;
      const origin = originOf(clusterId, volume);
      const next = answerKernel(question, { node: node.name, record, origin, device: actor.drbd.state() });
      if (next === null) return false;
      if (await records.store(volume, next)) return true;
    } catch {
      // Only a frozen writer waits for the quorum. All other questions come again.
      await pause(clock, retryMilliseconds, signal);
      if (question !== 'fence-peer' || !actor.drbd.state()?.isFrozen) return false;
    }
  }
  return false;
}
