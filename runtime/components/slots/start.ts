/**
 * Starts the component that checks this machine's two slots, and repairs them from peers or the update
 * source.
 */

import path from 'node:path';
import { json } from 'node:stream/consumers';
import { backoff } from '../../base/backoff.ts';
import { pause } from '../../base/clock.ts';
import { existsSync } from '../../base/host/files.ts';
import { connect } from '../../base/host/sockets.ts';
import { timeoutSignal } from '../../base/host/time.ts';
import { packageTarget } from '../../base/package-version.ts';
import type { RepairRequest, SlotAnswer } from '../../machine/updates/repair/serve-slots.ts';
import { readSystemStatus } from '../../machine/updates/status.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import { removeOldDownloads } from '../rollout/download.ts';
import { slotCalls } from './calls.ts';
import { type BlockSource, SlotKeeper } from './slot-keeper.ts';

/** The initrd writes this file if it has started a damaged slot. */
const damagedFile = '/run/trivet-slot-damaged';
const minuteMilliseconds = 60_000;
/** The first check leaves the disk to the pods that are starting. */
const firstMinutes = 20;
const restMinutes = 7 * 24 * 60;
const maxRetryMinutes = 6 * 60;

export function start(context: ComponentContext): RunningComponent {
  const { config, members, nodeName, signal, log } = context;
  const system = readSystemStatus();
  // The slots of a package are checked when they are unpacked, and are not read afterwards.
  if (system === null || system.target === packageTarget) return {};
  const ask = (request: RepairRequest) =>
    askService(path.join(path.dirname(config().admin.socket), 'slots.sock'), request);
  const fromPeer =
    (name: string): BlockSource =>
    async ({ rootHash, damaged: blocks }) => {
      const limit = AbortSignal.any([signal, timeoutSignal(5 * minuteMilliseconds)]);
      return (await slotCalls.send(context, name, 'slots.read', { rootHash, blocks }, limit)).blocks ?? [];
    };
  const sources = (): readonly BlockSource[] => [
    ...(members.known() ?? []).flatMap(({ name, isOnline }) =>
      isOnline && name !== nodeName() ? fromPeer(name) : [],
    ),
    async (slot) => (await import('./source-blocks.ts')).readFromSource(downloadsOf(context), slot),
  ];
  const keeper = new SlotKeeper({ ask, sources, log, hasStartedDamaged: existsSync(damagedFile) });
  void run(context, keeper, system.other?.state === 'failed');
  return {
    problems: () => keeper.problems,
    calls: slotCalls.serve({
      'slots.read': ({ rootHash, blocks }) => ask({ action: 'read', rootHash, blocks: [...blocks] }),
    }),
  };
}

function downloadsOf({ config }: ComponentContext): string {
  return path.join(config().dataDirectory, 'slot-repair');
}

async function run(context: ComponentContext, keeper: SlotKeeper, hasFailedSlot: boolean): Promise<void> {
  const { clock, signal } = context;
  const wait = (minutes: number) => pause(clock, minutes * minuteMilliseconds, signal);
  const untilRepaired = async (first: 'all' | 'left'): Promise<void> => {
    for (let failures = 0; !signal.aborted; failures += 1) {
      const minutes = backoff(failures, { first: 0.5, max: maxRetryMinutes });
      if (await keeper.round(minutes < firstMinutes ? first : 'all')) break;
      await wait(minutes);
    }
    if (!signal.aborted) removeOldDownloads(downloadsOf(context), 0);
  };
  if (!existsSync(damagedFile)) {
    if (hasFailedSlot) await untilRepaired('left');
    await wait(firstMinutes);
  }
  for (; !signal.aborted; await wait(restMinutes)) await untilRepaired('all');
}

async function askService(socket: string, request: RepairRequest): Promise<SlotAnswer> {
  const answer = (await json(connect(socket).end(JSON.stringify(request)))) as SlotAnswer & {
    readonly error?: string;
  };
  if (answer.error !== undefined) throw new Error(answer.error);
  return answer;
}
