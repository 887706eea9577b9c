/** Asks all online members which of some images they have in their slots and copies. */

import { timeoutSignal } from '../../../base/host/time.ts';
import type { NodeServices } from '../../component.ts';
import { type Question, sharingCalls } from './calls.ts';
import type { Survey } from './plan-sharing.ts';

const answerMilliseconds = 20_000;

export async function surveyNodes(
  services: Pick<NodeServices, 'server' | 'members'>,
  question: Question,
): Promise<Survey> {
  const members = (services.members.known() ?? [])
    .flatMap(({ name, isWitness }) => (isWitness ? [] : name))
    .sort();
  const online = members.filter(services.members.isOnline);
  const silent: string[] = [];
  const answers = await Promise.all(
    online.map(async (node) => {
      const inventory = await sharingCalls
        .send(services, node, 'images.inventory', question, timeoutSignal(answerMilliseconds))
        .catch(() => void silent.push(node));
      // A node that runs no containers has no inventory.
      return inventory ? [{ ...inventory, node }] : [];
    }),
  );
  return {
    nodes: answers.flat(),
    silent: silent.sort(),
    isComplete: members.length > 0 && online.length === members.length && silent.length === 0,
  };
}
