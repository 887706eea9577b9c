/**
 * Runs HorizontalPodAutoscalers. The component has a lease of its own, because a member without it may hold
 * the lease `workloads`. It finishes its start only when an autoscaler exists, so other clusters hold no
 * election.
 */

import { randomFraction } from '../../base/host/random.ts';
import { openInformers } from '../../kubernetes/client/machinery/informers.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import { autoscalers } from './autoscaler.ts';

export async function start(context: ComponentContext): Promise<RunningComponent> {
  await untilAutoscalerExists(context);
  context.signal.throwIfAborted();
  const { runAutoscalers } = await import('./run-autoscalers.ts');
  return { lead: runAutoscalers };
}

function untilAutoscalerExists({ client, clock, log, signal: stopping }: ComponentContext): Promise<unknown> {
  const found = new AbortController();
  const signal = AbortSignal.any([stopping, found.signal]);
  const informers = openInformers({ client, clock, random: randomFraction, log, signal });
  informers.of(autoscalers, { metadataOnly: true }).listen(() => found.abort());
  return new Promise((resolve) => signal.addEventListener('abort', resolve));
}
