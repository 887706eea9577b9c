/** Takes replacements through their steps. Runs on one node. While there are none, it sends no requests. */

import { pause } from '../../../base/clock.ts';
import { setInterval } from '../../../base/host/time.ts';
import { messageOf } from '../../../base/message-of.ts';
import { repeat } from '../../../base/repeat.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { Durations } from '../../../kubernetes/client/machinery/durations.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { perform, removalOf } from '../../../kubernetes/client/writes.ts';
import { replacementIdOf } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { pauseAfter } from '../claims.ts';
import { noSpace } from '../restic/output.ts';
import { orderRef } from '../restore/orders.ts';
import type { BackupContext, LeaderContext } from '../site.ts';
import { followingClaims } from '../site.ts';
import type { Replacement, Step } from './replacement.ts';
import {
  isOver,
  isStaging,
  readReplacements,
  replacementIn,
  replacementObject,
  stepsOf,
} from './replacement.ts';
import { actions, LastingError, NotYetError, readClaims, unmark } from './steps.ts';

const roundMilliseconds = 1_000;
const retryMilliseconds = 5_000;
/**
 * A step that fails for this long ends the replacement, so that the pods return. A machine restarts sooner.
 */
const patienceMilliseconds = 600_000;
/** A command marks its claims just before it writes the record. */
const unrecordedMilliseconds = 60_000;
/** If no command waits for the result, `trivet status` shows a failure for this long. */
const resultMilliseconds = 86_400_000;

export async function runReplacements(site: LeaderContext): Promise<void> {
  const { informers, clock } = site;
  const claims = informers.of(resources.persistentVolumeClaims);
  const started = new Set<string>();
  const unrecorded = new Durations(clock.now);
  const round = async (marked: readonly ApiObject[]): Promise<void> => {
    const all = await readReplacements(site.client);
    for (const { id } of all.filter((one) => !started.has(one.id))) {
      started.add(id);
      void carryOut(site, id).then(() => started.delete(id));
    }
    for (const claim of marked) {
      const id = replacementIdOf(claim);
      if (all.some((one) => one.id === id && !isOver(one)) || unrecorded.of(id) < unrecordedMilliseconds)
        continue;
      await (isStaging(claim)
        ? perform(site.client, removalOf(resources.persistentVolumeClaims, claim))
        : unmark(site, claim, id));
    }
    unrecorded.endRound();
  };
  let mustLook = true;
  let early = 0;
  const failure = 'the moves and restores of PVCs could not be read';
  await repeat({ ...site, ...followingClaims(claims), failure }, async () => {
    const marked = claims.lister.all().filter(replacementIdOf);
    if (mustLook || marked.length > 0) await round(marked);
    mustLook = marked.length > 0;
    // The record of a marked claim follows in a moment.
    early = marked.every((claim) => started.has(replacementIdOf(claim))) ? 0 : early + 1;
    if (early > 0) return pauseAfter(early);
    return mustLook ? roundMilliseconds : undefined;
  });
}

/** Each write of the record names the version that was read, so that a former leader cannot turn it back. */
async function carryOut(site: BackupContext, id: string): Promise<void> {
  const { client, clock, log, signal } = site;
  const failing = new Durations(clock.now);
  let looks = 0;
  while (!signal.aborted) {
    failing.endRound();
    try {
      const stored = await client.find(orderRef(id));
      const replacement = replacementIn(stored);
      if (replacement === null) return;
      const { step } = replacement;
      if (step === 'done' || step === 'failed') return await expire(site, id);
      const change = await takeStep(site, replacement, step).catch((error: unknown) =>
        afterFailure(step, error, failing.of(step)),
      );
      signal.throwIfAborted();
      if (change.step !== undefined || change.problem !== replacement.problem) {
        await client.update(
          resources.configMaps,
          replacementObject({ ...replacement, ...change }, stored?.metadata.resourceVersion),
        );
        log.info(
          { id, step: change.step ?? step, problem: change.problem },
          `the ${replacement.kind} of a PVC goes on`,
        );
      }
      if (change.step !== undefined) looks = 0;
      else await pause(clock, change.problem ? retryMilliseconds : pauseAfter(looks++), signal);
    } catch {
      // The API is away, or another node leads.
      await pause(clock, retryMilliseconds, signal);
    }
  }
}

async function takeStep(
  site: BackupContext,
  replacement: Replacement,
  step: Step | 'release',
): Promise<Partial<Replacement>> {
  if (step === 'release') return await actions.release(site, replacement);
  if (replacement.clusterId !== site.credentials().clusterId)
    throw new LastingError('The cluster was restored or recovered meanwhile: repeat the command.');
  const cancelled = new AbortController();
  const look = () =>
    readClaims(site, replacement).catch(
      (error: unknown) => error instanceof LastingError && cancelled.abort(error),
    );
  await look();
  using _looking = setInterval(look, retryMilliseconds);
  const signal = AbortSignal.any([site.signal, cancelled.signal]);
  const change = await actions[step]({ ...site, signal }, replacement);
  const steps: readonly Step[] = stepsOf[replacement.kind];
  return { ...change, step: steps[steps.indexOf(step) + 1] ?? 'release', problem: '' };
}

function afterFailure(
  step: Step | 'release',
  error: unknown,
  failingMilliseconds: number,
): Partial<Replacement> {
  const problem = messageOf(error);
  // The record keeps the reason for which it was given up.
  if (step === 'release' && failingMilliseconds < patienceMilliseconds) throw error;
  if (step === 'release') return { problem };
  const isLasting =
    error instanceof LastingError || noSpace.test(problem) || /^The backup is damaged/.test(problem);
  if (isLasting || failingMilliseconds >= patienceMilliseconds) return { step: 'release', problem };
  return {
    problem: error instanceof NotYetError && failingMilliseconds < unrecordedMilliseconds ? '' : problem,
  };
}

async function expire({ client, clock, signal }: BackupContext, id: string): Promise<void> {
  await pause(clock, resultMilliseconds, signal);
  if (!signal.aborted) await perform(client, { kind: 'remove', ref: orderRef(id) });
}
