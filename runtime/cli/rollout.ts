/** `trivet update now`, `pause`, `resume`, `pin` and `unpin`: the updates of the whole cluster. */

import { type AgentAddress, askAgent } from '../admin/client.ts';
import type { RolloutAnswer } from '../admin/protocol.ts';
import { describeVerdict } from '../components/manifests/state/describe-verdict.ts';
import { printText } from './print.ts';
import type { Input } from './words/command.ts';
import { usageError } from './words/command-error.ts';

export const rolloutOperations = ['now', 'pause', 'resume', 'pin', 'unpin'] as const;
export type RolloutOperation = (typeof rolloutOperations)[number];

export function isRolloutOperation(operation: string): operation is RolloutOperation {
  return (rolloutOperations as readonly string[]).includes(operation);
}

export async function rolloutCommand(
  operation: RolloutOperation,
  agent: AgentAddress,
  input: Input,
): Promise<void> {
  const [, version] = input.args;
  if ((operation === 'pin') !== (version !== undefined))
    throw usageError(
      operation === 'pin' ? 'Usage: trivet update pin VERSION' : `Usage: trivet update ${operation}`,
    );
  const params =
    operation === 'pin'
      ? { action: operation, version: version! }
      : { action: operation, ...(operation === 'now' && { retry: input.flag('retry') }) };
  const answer = await askAgent(agent, 'update.rollout', params);
  printText(input, answer, formatDone(operation, version, answer));
}

function formatDone(operation: RolloutOperation, version: string | undefined, answer: RolloutAnswer): string {
  const done: Readonly<Record<RolloutOperation, string>> = {
    now: 'The cluster looks for a new version now, and installs it on one machine after the other. Follow it with: trivet update status',
    pause: 'No machine begins an update until: trivet update resume',
    resume: 'The cluster updates itself again.',
    pin: `The cluster installs no version above ${version}. To end this: trivet update unpin`,
    unpin: 'The cluster installs every new version again.',
  };
  const { sources, begun = [] } = answer;
  const releases = begun.map((origin) => `The release of ${origin} begins now.\n`).join('');
  if (releases !== '' && sources.length === 0) return releases;
  const note =
    sources.length > 0
      ? ''
      : 'No machine has an update source yet: name one in the recipe (update.source).\n';
  return `${releases}${done[operation]}\n${note}`;
}

/** Returns lines for `trivet update status`. */
export function formatRollout(answer: RolloutAnswer): readonly string[] {
  const { sources, paused, pin, text, problems, machines, verdicts = [] } = answer;
  const width = Math.max(...machines.map(({ name }) => name.length));
  return [
    sources.length === 0
      ? 'The images name no update source (update.source in the recipe), so the cluster does not update itself.'
      : `Updates of the cluster, from ${sources.join(', ')}:`,
    ...machines.map(({ name, version, state }) => {
      return `  ${name.padEnd(width)}  ${version ?? 'unknown'}${state === 'trial' ? ' (on trial)' : ''}`;
    }),
    ...verdicts.map(describeVerdict),
    ...(text === '' || problems.includes(text) ? [] : [text]),
    ...(paused && !text.includes('paused') ? ['Updates are paused (trivet update resume).'] : []),
    ...(pin === null ? [] : [`No version above ${pin} is installed (trivet update unpin).`]),
    ...problems.map((problem) => `Problem: ${problem}`),
  ];
}
