/** `trivet logs pods` and `trivet logs pod`: the last logs of deleted pods. */

import type { AgentAddress } from '../admin/client.ts';
import { askAgent } from '../admin/client.ts';
import type { DeletedLog, DeletedPod } from '../components/deleted-pods/site-logs.ts';
import { alignColumns } from './align-columns.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

/** @param pod `NAME` or `NAMESPACE/NAME` of a pod or workload. Without it, the pods are listed. */
export async function podLogsCommand(
  agent: AgentAddress,
  pod: string | undefined,
  input: Input,
): Promise<void> {
  if (pod !== undefined && !/^([a-z0-9-]+\/)?[a-z0-9.-]+$/.test(pod))
    throw usageError(
      `logs pod ${JSON.stringify(pod)}: name a pod or workload as NAME or NAMESPACE/NAME. "trivet logs pods" lists them.`,
    );
  const { text, warnings } = await ask(agent, pod, input);
  process.stdout.write(text);
  for (const warning of warnings) process.stderr.write(`trivet: warning: ${warning}\n`);
}

async function ask(agent: AgentAddress, pod: string | undefined, input: Input) {
  if (pod === undefined) {
    const { pods, warnings } = await askAgent(agent, 'deletedPods.list');
    return { text: formatPods(pods), warnings };
  }
  const [lines, previous] = [input.count('lines', 0), input.flag('previous')];
  const answer = await askAgent(agent, 'deletedPods.read', { pod, lines, previous });
  const { namespace, name } = answer.pod;
  if (answer.logs.length === 0)
    throw new CommandError(
      previous
        ? `No earlier run of ${namespace}/${name} is kept: leave out --previous.`
        : `The log of ${namespace}/${name} has just been removed.`,
    );
  return { text: formatLog(answer), warnings: answer.warnings };
}

function formatPods(pods: readonly DeletedPod[]): string {
  if (pods.length === 0)
    return 'No logs of deleted pods are kept. For pods that exist, use "kubectl logs".\n';
  const rows = pods.map((pod) => [
    `${pod.namespace}/${pod.name}`,
    timeOf(pod),
    pod.node,
    pod.containers.join(','),
  ]);
  return `${alignColumns([['POD', 'DELETED (UTC)', 'NODE', 'CONTAINERS'], ...rows]).join('\n')}\n`;
}

function formatLog({ pod, logs }: Pick<DeletedLog, 'pod' | 'logs'>): string {
  const parts = logs.map(({ container, restarts, text }) => {
    const facts = `container ${container}, run ${restarts + 1}, deleted ${timeOf(pod)} UTC on ${pod.node}`;
    return `==> ${pod.namespace}/${pod.name}, ${facts}\n${text.replace(/[^\n]$/, '$&\n')}`;
  });
  return parts.join('');
}

function timeOf({ deletedAt }: DeletedPod): string {
  return new Date(deletedAt).toISOString().slice(0, 19).replace('T', ' ');
}
