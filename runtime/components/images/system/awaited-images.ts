/** Tells the trial of a release whether its images have reached all nodes. */

import { hasCondition } from '../../../kubernetes/api/objects/object-state.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { clientAs, masterUser } from '../../../kubernetes/client/open-context.ts';
import { systemHost } from '../../../kubernetes/node/images/site-source.ts';
import type { NodeServices } from '../../component.ts';
import { allRecords, recordIn } from '../store/record.ts';
import { planSharing } from './plan-sharing.ts';
import { surveyNodes } from './survey-nodes.ts';
import { copiedNames } from './wanted-images.ts';

/**
 * Returns one sentence for each of these images that some machine's system has, but that an online node
 * cannot run yet. Other images are ignored. Only wanted images are copied (`wanted-images.ts`).
 * @throws ApiError
 */
export async function awaitedImages(
  services: Pick<NodeServices, 'server' | 'members'>,
  images: readonly string[],
): Promise<readonly string[]> {
  const names = copiedNames(images);
  if (names.length === 0) return [];
  const client = clientAs({ server: services.server, userAgent: 'trivet-images/1' }, masterUser);
  const nodes = (await client.list({ ...resources.nodes, namespace: '' })).items;
  const records = (await client.list(allRecords)).items.flatMap((item) => recordIn(item) ?? []);
  const isBlind = services.members.known() === null;
  const survey = await surveyNodes(services, { names, isAllWanted: false });
  const shares = planSharing(names, survey, records);
  // A node that was broken before must not hold up a release, and it gets no pods.
  const silent = nodes
    .filter((node) => hasCondition(node, 'Ready'))
    .map(({ metadata }) => metadata.name ?? '')
    .filter((name) => isBlind || survey.silent.includes(name));
  return names.flatMap((name) => {
    const own = shares.filter((share) => share.name === name);
    const lacking = own.flatMap((share) => share.lacking);
    if (lacking.length > 0) return `The image ${name} has not reached ${lacking.join(', ')} yet.`;
    const isOfSystem = own.length > 0 || name.startsWith(`${systemHost}/`);
    return isOfSystem && silent.length > 0
      ? `The image ${name} awaits an answer from ${silent.join(', ')}.`
      : [];
  });
}
