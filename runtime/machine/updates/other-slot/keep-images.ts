/** Asks the agent to copy the container images that a step of an update takes away. */

import { askAgent } from '../../../admin/client.ts';
import { messageOf } from '../../../base/message-of.ts';

export type UpdateStep = 'overwrite' | 'restart';

/** Never rejects, because the update may be the repair of a full disk or of a failing agent. */
export async function keepImagesBefore(
  step: UpdateStep,
  socket: string,
  tell: (sentence: string) => void,
): Promise<void> {
  const failures = await askAgent(
    socket,
    'images.keepBefore',
    { step },
    { timeoutMilliseconds: 1_800_000 },
  ).catch((error: unknown) => [
    `The agent has copied no container images (${messageOf(error).replace(/\.$/, '')}).`,
  ]);
  for (const failure of failures) tell(failure);
}
