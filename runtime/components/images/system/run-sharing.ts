/**
 * Publishes a record for each wanted system image that a node lacks, which the node then fetches. Runs on one
 * node. While all machines run the same version, it copies and writes nothing.
 */

import { randomFraction } from '../../../base/host/random.ts';
import { messageOf } from '../../../base/message-of.ts';
import { repeat } from '../../../base/repeat.ts';
import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';
import { openInformer } from '../../../kubernetes/client/machinery/informer.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { type ImageSite, memberNames, onlinePeers } from '../site.ts';
import { recordRef } from '../store/record.ts';
import { sharingCalls } from './calls.ts';
import { Grace } from './grace.ts';
import type { Share } from './plan-sharing.ts';
import { planSharing } from './plan-sharing.ts';
import { surveyNodes } from './survey-nodes.ts';
import { trialRecords, wantedBy, workloadResources } from './wanted-images.ts';

const lookMilliseconds = 2_000;
/** The time until the next survey, unless the wanted images or the nodes change. */
const surveyMilliseconds = { busy: 5_000, idle: 60_000 };

export async function runSharing(
  site: ImageSite,
  { informers, clock, log, signal }: Pick<ControllerContext, 'informers' | 'clock' | 'log' | 'signal'>,
): Promise<void> {
  const trials = openInformer({ ...site, signal, of: trialRecords, random: randomFraction });
  const wanting = [trials, ...workloadResources.map((resource) => informers.of(resource))];
  const nodes = informers.of(resources.nodes);
  await site.catalog.informer.synced;
  let wanted: readonly string[] | null = null;
  for (const informer of wanting)
    informer.listen(({ old, next }) => {
      if (wanted !== null && wantedBy([old]).join() !== wantedBy([next]).join()) wanted = null;
    });
  const grace = new Grace();
  let last = { situation: '', dueAt: 0 };
  const watches = [...wanting, nodes, site.members];
  await repeat({ clock, signal, watches, minPauseMilliseconds: lookMilliseconds }, async () => {
    wanted ??= wantedBy(wanting.flatMap(({ lister }) => lister.all()));
    const starts = nodes.lister.all().map(({ status }) => status?.nodeInfo);
    const situation = JSON.stringify([wanted, onlinePeers(site), starts]);
    if (memberNames(site).length === 0) return lookMilliseconds;
    if (situation === last.situation && clock.now() < last.dueAt) return last.dueAt - clock.now();
    const state = await share(site, { wanted, grace, signal }).catch((error: unknown) => {
      log.debug({ error: messageOf(error) }, 'the images of the system could not be shared');
      return 'busy' as const;
    });
    last = { situation, dueAt: clock.now() + surveyMilliseconds[state] };
    return surveyMilliseconds[state];
  });
}

interface Round {
  readonly wanted: readonly string[];
  readonly grace: Grace;
  readonly signal: AbortSignal;
}

export async function share(site: ImageSite, { wanted, grace, signal }: Round): Promise<'busy' | 'idle'> {
  const { catalog, clock } = site;
  const records = catalog.known();
  const survey = await surveyNodes(site, { names: wanted, isAllWanted: true });
  signal.throwIfAborted();
  const shares = planSharing(wanted, survey, records);
  const unneeded = records.filter((one) => one.system && !shares.some(({ record }) => record === one));
  const expired = grace.expired(
    unneeded.map((one) => recordRef(one).name),
    clock.now(),
  );
  for (const record of unneeded) if (expired.includes(recordRef(record).name)) await catalog.remove(record);
  for (const one of shares) await publishCopy(site, one, signal);
  return survey.silent.length > 0 || shares.some(({ lacking }) => lacking.length > 0) ? 'busy' : 'idle';
}

async function publishCopy(
  site: ImageSite,
  { name, id, packers }: Share,
  signal: AbortSignal,
): Promise<void> {
  for (const node of packers) {
    // A node that fails reports the problem itself.
    const copy = await sharingCalls.send(site, node, 'images.pack', { name, id }, signal).catch(() => null);
    signal.throwIfAborted();
    if (copy !== null) return await site.catalog.put(copy);
  }
}
