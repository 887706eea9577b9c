/** Answers the node that shares system images, and the installer of this machine's updates. */

import { messageOf } from '../../../base/message-of.ts';
import { within } from '../../../base/within.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { nameWithDigest } from '../../../kubernetes/node/registries/reference.ts';
import type { UpdateStep } from '../../../machine/updates/other-slot/keep-images.ts';
import type { NodeCall } from '../../component.ts';
import { totalBytes } from '../manifest.ts';
import { unpackImage } from '../pulls/site-source.ts';
import type { ImageSite } from '../site.ts';
import { sharingCalls } from './calls.ts';
import type { SystemImages } from './system-images.ts';
import { copiedNames, readWanted, wantingLists } from './wanted-images.ts';

const apiMilliseconds = 20_000;
/** Unpacked programs are about this many times as large as their copy. */
const expansion = 3;

export function systemCalls(system: SystemImages): Readonly<Record<string, NodeCall>> {
  const { runningNode, log } = system.site;
  let tidying: Promise<void> | null = null;
  return sharingCalls.serve({
    'images.inventory': async ({ names, isAllWanted }) => {
      if (runningNode() === null) return null;
      if (isAllWanted && tidying === null)
        tidying = system
          .tidy(names)
          .catch((error: unknown) =>
            log.debug({ error: messageOf(error) }, 'copies of images were not freed'),
          )
          .finally(() => {
            tidying = null;
          });
      return await system.inventory(names);
    },
    'images.pack': ({ name, id }) => system.keep(name, id),
  });
}

/** Returns full sentences about each failure. */
export async function keepBefore(system: SystemImages, step: UpdateStep): Promise<readonly string[]> {
  const { site, slots } = system;
  if (site.runningNode() === null) return [];
  slots.forgetFailure();
  const [running, other] = [slots.running().images, (await slots.other()).images];
  const [going, staying] = step === 'overwrite' ? [other, running] : [running, other];
  const lost = copiedNames([...going.keys()].filter((name) => !staying.has(name)));
  const needed = lost.length === 0 ? [] : ((await readNeeded(site, step)) ?? lost);
  const keep = async (name: string): Promise<void> => {
    const source = step === 'overwrite' ? await system.find(name) : going.get(name);
    if (source === undefined) return;
    const copy = await system.keep(name, 'place' in source ? source.id : source.system!.id);
    if (step === 'overwrite') return;
    // Unpack the files now, while the pod still runs. The name belongs to the original until the restart.
    const digest = copy.manifests[0]!;
    site.blobs.requireRoom(expansion * totalBytes(copy.blobs));
    await unpackImage(site, { ...copy, name: nameWithDigest(name, digest) }, digest, site.signal);
    await site.runningNode()?.secureImages();
  };
  const failures: string[] = [];
  for (const name of lost.filter((one) => needed.includes(one)))
    await keep(name).catch((error: unknown) =>
      failures.push(`${messageOf(error).replace(/\.?$/, '.')} The update continues.`),
    );
  return failures;
}

/** Returns null if any image may be needed. After a restart, the other slot still has all of them. */
async function readNeeded(site: ImageSite, step: UpdateStep): Promise<readonly string[] | null> {
  const ownPods = { ...resources.pods, namespace: '', fieldSelector: `spec.nodeName=${site.nodeName()}` };
  const [lists, otherwise] = step === 'restart' ? [[ownPods], []] : [wantingLists, site.kept.wanted()];
  if (site.serving.obstacle !== null) return otherwise;
  return (
    (await within(
      apiMilliseconds,
      readWanted(site.client, lists).catch(() => null),
    )) ?? otherwise
  );
}
