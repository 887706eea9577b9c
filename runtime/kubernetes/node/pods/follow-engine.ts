/** Finds out which pods have changed in the container engine. */
import { repeat } from '../../../base/repeat.ts';
import type { NodeContext } from '../context.ts';
import { podUidLabel } from './labels.ts';
import type { PodEngine } from './pod-engine.ts';

export interface FollowEngineOptions extends Pick<NodeContext, 'engine' | 'onChange' | 'clock' | 'signal'> {
  readonly podEngine: PodEngine;
}

/** The engine may lose events, so all pods are also compared with their earlier state at this interval. */
const compareMilliseconds = 30_000;

/** Calls `onChange` for each pod whose sandboxes or containers have changed. */
export async function followEngine(options: FollowEngineOptions): Promise<void> {
  const { engine, podEngine, onChange, clock, signal } = options;
  let before = new Map<string, string>();
  const compare = async (): Promise<void> => {
    const now = await podEngine.all().catch(() => before);
    for (const uid of new Set([...before.keys(), ...now.keys()]))
      if (before.get(uid) !== now.get(uid)) onChange(uid);
    before = new Map(now);
  };
  void repeat({ clock, signal, everyMilliseconds: compareMilliseconds, waitsFirst: true }, compare);
  for await (const news of engine.containerNews(signal)) {
    if (news.kind === 'interrupted') await compare();
    else {
      const uid = news.event.podSandboxStatus?.labels[podUidLabel];
      if (uid === undefined) continue;
      // The next comparison must know this pod, because a repair may take it out of the engine.
      before.set(uid, '');
      onChange(uid);
    }
  }
}
