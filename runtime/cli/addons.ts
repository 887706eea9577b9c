/** `trivet addons`, `enable` and `disable`. They work on any member. */

import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { AddonStatus, AddonsAnswer } from '../admin/addons.ts';
import { type AgentAddress, askAgent } from '../admin/client.ts';
import { type AddonName, addons, isAddonName } from '../config/addons/list.ts';
import { readAddonName, readChanges } from './addon-words.ts';
import { canAsk, confirm } from './ask-person.ts';
import { print } from './print.ts';
import type { Input } from './words/command.ts';
import { CommandError } from './words/command-error.ts';

const pollMilliseconds = 500;

export async function addonsCommand(agent: AgentAddress, input: Input): Promise<void> {
  const answer = await askAgent(agent, 'addons');
  print(input, answer, formatAddons(answer));
}

export async function enableCommand(agent: AgentAddress, input: Input): Promise<void> {
  const name = readAddonName(input.args[0] ?? '');
  const changes = { ...readChanges(name, input.texts('set'), input.texts('unset')), enabled: true };
  const answer = await change(agent, name, changes, input.count('timeout', 0));
  print(input, answer, formatAddons(answer));
}

export async function disableCommand(agent: AgentAddress, input: Input): Promise<void> {
  const name = readAddonName(input.args[0] ?? '');
  const [deleteData, { data }] = [input.flag('deleteData'), addons[name]];
  if (deleteData && data && canAsk() && !(await confirm(`Delete ${data}?`)))
    throw new CommandError('Nothing was changed.', 1);
  const answer = await change(agent, name, { enabled: false }, input.count('timeout', 1));
  await askAgent(agent, 'addons.cleanUp', { name, deleteData }, { timeoutMilliseconds: 120_000 });
  print(input, answer, formatAddons(answer));
  if (data && !input.flag('json')) process.stdout.write(`${deleteData ? 'Deleted' : 'Kept'}: ${data}.\n`);
}

/** Returns the addon's status when all nodes have followed, or when the time is up. */
async function change(
  agent: AgentAddress,
  name: AddonName,
  value: Record<string, unknown>,
  seconds: number,
): Promise<AddonsAnswer> {
  // Change nothing through a node that could not report the result.
  await askAgent(agent, 'addons');
  await askAgent(agent, 'settings', { action: 'merge', key: `addons.${name}`, value });
  const endMilliseconds = performance.now() + seconds * 1000;
  const hasFollowed = ({ state, settings }: AddonStatus): boolean =>
    ['running', 'degraded', 'disabled'].includes(state) &&
    Object.entries(value).every(
      ([key, wanted]) => wanted === null || isDeepStrictEqual(settings[key], wanted),
    );
  // A removed setting cannot be compared, so first wait until the node has reported to the leader.
  if (Object.values(value).includes(null)) await sleep(3 * pollMilliseconds);
  for (;;) {
    const answer = await askAgent(agent, 'addons');
    const own = answer.addons.filter((addon) => addon.name === name);
    if (own.every(hasFollowed)) return { ...answer, addons: own };
    if (performance.now() >= endMilliseconds) {
      if (seconds > 0)
        process.stderr.write(
          `The setting is stored, but not all nodes have followed within ${seconds} s. They keep trying: watch them with trivet addons.\n`,
        );
      return { ...answer, addons: own };
    }
    await sleep(pollMilliseconds);
  }
}

function formatAddons(answer: AddonsAnswer): readonly string[] {
  const width = Math.max(...answer.addons.map(({ name }) => name.length));
  const lines = answer.addons.flatMap(({ name, state, settings, details, problems }) => {
    const description = isAddonName(name) ? addons[name] : null;
    const changed = Object.entries(settings)
      .filter(
        ([key, value]) => key !== 'enabled' && !isDeepStrictEqual(value, description?.settings[key]?.default),
      )
      .map(([key, value]) => `${key}=${String(value).replace(/\n.*/s, '…')}`);
    return [
      `${name.padEnd(width)}  ${state.padEnd(8)}  ${description?.summary ?? ''}`,
      ...[...changed, ...details, ...problems.map((problem) => `problem: ${problem}`)].map(
        (line) => `  ${line}`,
      ),
    ];
  });
  return [...lines, ...answer.warnings.map((text) => `warning: ${text}`)];
}
