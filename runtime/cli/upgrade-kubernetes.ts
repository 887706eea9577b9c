/** `trivet upgrade-kubernetes`: lists what would stop working, and then sets `api.version`. */

import { setTimeout as pause } from 'node:timers/promises';
import { askAgent } from '../admin/client.ts';
import type { UpgradeCheck } from '../agent/api/upgrade-check.ts';
import { agentOf } from './commands/reach-node.ts';
import { print } from './print.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

const waitSeconds = 15;

export async function upgradeKubernetes(input: Input): Promise<void> {
  const agent = agentOf(input);
  const confirm = input.text('confirm');
  const { clusterName } = await askAgent(agent, 'status');
  if (confirm !== undefined && confirm !== clusterName)
    throw usageError(`This cluster is named ${clusterName}: use --confirm ${clusterName}`);
  const check = await askAgent(agent, 'kubernetes.check', {}, { timeoutMilliseconds: 300_000 });
  const { current, newest } = check;
  print(input, check, describe(check));
  if (current === newest) return;
  if (confirm === undefined)
    throw new CommandError(
      `Nothing was done. The switch cannot be undone, so make a backup. Then repeat the command with --confirm ${clusterName}`,
    );
  await askAgent(agent, 'settings', { action: 'set', key: 'api.version', value: newest });
  for (let second = 1; ; second += 1) {
    await pause(1_000);
    const { features = [], warnings } = await askAgent(agent, 'status');
    if (features.includes(`kubernetes-${newest}`)) break;
    const reason = warnings.find((text) => text.startsWith('The switch to Kubernetes'));
    if (reason === undefined && second < waitSeconds) continue;
    throw new CommandError(
      `${reason ?? 'The cluster has not switched yet: see trivet status.'} It switches by itself as soon as it can. To cancel: trivet config unset api.version`,
    );
  }
  process.stderr.write(`The cluster now serves Kubernetes ${newest}.\n`);
}

function describe({ current, newest, findings, omitted }: UpgradeCheck): readonly string[] {
  if (current === newest)
    return [`The cluster serves Kubernetes ${current}, the newest that this version has.`];
  const start = `The cluster serves Kubernetes ${current}.`;
  if (findings.length === 0)
    return [`${start} No stored object or role was found that ${newest} treats more strictly.`];
  return [
    `${start} Under ${newest}:`,
    ...findings.map(({ object, text }) => `  ${object}: ${text}`),
    ...(omitted === 0 ? [] : [`  and ${omitted} more`]),
  ];
}
