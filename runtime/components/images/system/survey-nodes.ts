/** Asks all online members which of some images they have in their slots and copies. */

import { timeoutSignal } from '../../../base/host/time.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { NodeServices } from '../../component.ts';
import { factsIn } from '../../nodes/system-facts.ts';
import { EarlierVersionError, UnknownCallError } from '../../runner/node-calls.ts';
import { imageCalls } from '../calls.ts';
import type { SiteImage } from '../store/record.ts';
import type { Held } from './calls.ts';
import { type Question, sharingCalls } from './calls.ts';
import type { Survey, SurveyedNode } from './plan-sharing.ts';

type Services = Pick<NodeServices, 'server' | 'members'>;

interface Observed {
  readonly nodes: readonly ApiObject[];
  readonly records: readonly SiteImage[];
}

const answerMilliseconds = 20_000;

export async function surveyNodes(
  services: Services,
  question: Question,
  { nodes, records }: Observed,
): Promise<Survey> {
  const members = (services.members.known() ?? [])
    .flatMap(({ name, isWitness }) => (isWitness ? [] : name))
    .sort();
  const online = members.filter(services.members.isOnline);
  const objectOf = (node: string) => nodes.find(({ metadata }) => metadata.name === node) ?? null;
  const silent: string[] = [];
  const answers = await Promise.all(
    online.map((node) =>
      askInventory(services, node, question, { object: objectOf(node), records }).catch((error: unknown) => {
        // Versions before 0.3.0 take no copies, so waiting for them would hold up their own update.
        if (!(error instanceof EarlierVersionError)) silent.push(node);
        return null;
      }),
    ),
  );
  const answered = answers.filter((one) => one !== null);
  return {
    nodes: answered.map((one) =>
      one.isEarlier ? withSystemOf(one, factsIn(objectOf(one.node))?.version, answered) : one,
    ),
    silent: silent.sort(),
    isComplete: members.length > 0 && online.length === members.length && silent.length === 0,
  };
}

/** Returns null if the node runs no containers. */
async function askInventory(
  services: Services,
  node: string,
  question: Question,
  { object, records }: { readonly object: ApiObject | null; readonly records: readonly SiteImage[] },
): Promise<SurveyedNode | null> {
  const limit = () => timeoutSignal(answerMilliseconds);
  const info = (field: string) => stringAt(object, 'status', 'nodeInfo', field);
  const platform = `linux/${info('architecture')}`;
  const shared = records.filter(({ system, platforms }) => system && platforms.includes(platform));
  const digests = shared.flatMap(({ blobs }) => blobs.map(({ digest }) => digest));
  const found = await imageCalls.send(services, node, 'images.find', { digests }, limit());
  try {
    const inventory = await sharingCalls.send(services, node, 'images.inventory', question, limit());
    return inventory && { ...inventory, node };
  } catch (error) {
    // Only version 0.3.0 has the first call without the second. A Node names just the recipe's version.
    if (!(error instanceof UnknownCallError)) throw error;
  }
  if (!info('containerRuntimeVersion').startsWith('containerd')) return null;
  const images = shared
    .filter(({ blobs }) => blobs.every(({ digest }) => found.includes(digest)))
    .map(({ name, system, manifests }): Held => ({ name, place: 'copy', ...system!, digest: manifests[0]! }));
  return { node, platform, images, isEarlier: true };
}

/** Version 0.3.0 does not list its images. But an updated machine has the same system in its other slot. */
function withSystemOf(
  earlier: SurveyedNode,
  version: string | undefined,
  all: readonly SurveyedNode[],
): SurveyedNode {
  const running = all
    .flatMap(({ platform, images }) => (platform === earlier.platform ? images : []))
    .filter((one) => one.version === version && one.place !== 'copy')
    .map((one): Held => ({ ...one, place: 'running' }));
  return { ...earlier, images: [...running, ...earlier.images] };
}
