/** Holds back a new cluster's first claims until its nodes have offered the volumes on their disks. */

import path from 'node:path';
import { pause } from '../../../base/clock.ts';
import { timeoutSignal } from '../../../base/host/time.ts';
import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';
import type { NodeServices } from '../../component.ts';
import { hasApplication } from '../../first-start.ts';
import { diskCalls, offerCalls } from './calls.ts';
import { listEntries } from './entries.ts';

/** After this time, the application matters more. The volumes of a later node wait for an operator. */
const limitMilliseconds = 180_000;
/** A cluster without disks waits at most this long for members that have not joined or answered. */
const askingMilliseconds = 15_000;
const retryMilliseconds = 1_000;

/**
 * Never rejects. Without further disks or old volumes, it resolves as soon as all members have said so. It
 * waits for a locked disk without a limit, because the application would otherwise start empty while its
 * operator fetches the key.
 */
export async function awaitOffers(
  services: NodeServices,
  term: ControllerContext,
  warn: (sentences: readonly string[]) => void = () => {},
): Promise<void> {
  const { clock, signal } = term;
  if (!(await anyMayOffer(services, term))) return;
  using _warning = { [Symbol.dispose]: () => warn([]) };
  const locked = new Set<string>();
  const ask = async (name: string): Promise<void> => {
    const limited = AbortSignal.any([signal, timeoutSignal(limitMilliseconds)]);
    const { isLocked } = await diskCalls.send(services, name, 'volumes.look', {}, limited);
    if (isLocked) locked.add(name);
    else locked.delete(name);
  };
  for (
    const end = clock.now() + limitMilliseconds;
    !signal.aborted;
    await pause(clock, retryMilliseconds, signal)
  ) {
    if (!(await isNew(term).catch(() => true))) return;
    const names = services.members.known()?.map(({ name }) => name);
    if (names === undefined) continue;
    const answers = await Promise.allSettled(names.map(ask));
    warn(names.filter((name) => locked.has(name)).map((name) => explainWait(services, name)));
    const isComplete =
      names.length >= services.config().cluster.expect &&
      answers.every(({ status }) => status === 'fulfilled');
    if ((isComplete || clock.now() >= end) && !names.some((name) => locked.has(name))) return;
  }
}

function explainWait({ members }: NodeServices, name: string): string {
  const advice = members.isOnline(name)
    ? 'Unlock, erase or disconnect it: see "trivet volumes unlock-disk --help".'
    : `That machine is offline. Switch it on, or go on without its volumes: trivet remove-node ${name} --lose-volumes`;
  return `The manifests wait for a locked disk of ${name}. ${advice}`;
}

/** Known before the disks are mounted. */
export function mayOffer({ config }: NodeServices): boolean {
  const { node, dataDirectory } = config();
  try {
    return Boolean(node.disks?.length) || listEntries(path.join(dataDirectory, 'pods')).length > 0;
  } catch {
    return true;
  }
}

async function anyMayOffer(services: NodeServices, term: ControllerContext): Promise<boolean> {
  const { members, config, nodeName } = services;
  const { clock, signal } = term;
  if (mayOffer(services)) return true;
  const limited = AbortSignal.any([signal, timeoutSignal(askingMilliseconds)]);
  const ask = (name: string) =>
    offerCalls.send(services, name, 'volumes.mayOffer', {}, limited).catch(() => null);
  for (const end = clock.now() + askingMilliseconds; clock.now() < end && !signal.aborted;) {
    if (!(await isNew(term).catch(() => true))) return false;
    const others = (members.known() ?? []).filter(({ name }) => name !== nodeName());
    const answers = await Promise.all(others.filter(({ isOnline }) => isOnline).map(({ name }) => ask(name)));
    if (answers.includes(true)) return true;
    if (!answers.includes(null) && others.length + 1 >= config().cluster.expect) return false;
    await pause(clock, retryMilliseconds, signal);
  }
  return false;
}

/** A cluster that has an application is not new. */
async function isNew(term: ControllerContext): Promise<boolean> {
  return !(await hasApplication(term.clientOf('persistent-volume-binder')));
}
