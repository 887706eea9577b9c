/** `trivet update rollback`, `accept` and `retry`: an operator's word on the trial of a release. */

import { setTimeout as pause } from 'node:timers/promises';
import { type AgentAddress, askAgent } from '../admin/client.ts';
import { describeVerdict } from '../components/manifests/state/describe-verdict.ts';
import type { ListReleases } from '../components/manifests/state/requests.ts';
import { printText } from './print.ts';
import type { Input } from './words/command.ts';
import { CommandError } from './words/command-error.ts';

const operations = ['rollback', 'accept', 'retry'] as const;
type ReleaseOperation = (typeof operations)[number];

const limitSeconds = 240;

export function isReleaseOperation(operation: string): operation is ReleaseOperation {
  return (operations as readonly string[]).includes(operation);
}

/** Returns when the cluster has carried out the request. */
export async function releaseCommand(
  action: ReleaseOperation,
  agent: AgentAddress,
  input: Input,
): Promise<void> {
  const confirm = input.text('confirm');
  const { lists, origin } = await askAgent(agent, 'update.release', {
    action: input.flag('withData') ? (confirm ? 'rollback --with-data' : 'plan --with-data') : action,
    confirm,
    list: input.args[1],
    force: input.flag('force'),
  });
  if (!input.flag('json'))
    process.stderr.write(`The request for ${origin} is stored. Waiting for the cluster.\n`);
  const done = await awaitRequest(agent, lists[0]?.list);
  const verdict = done.verdicts.find((one) => one.origin === origin);
  if (action === 'rollback' && (verdict?.outcome !== 'undone' || verdict.unrepaired))
    throw new CommandError(
      verdict
        ? describeVerdict(verdict)
        : `Another release has replaced ${origin}: see trivet update status.`,
    );
  if (action === 'accept' && verdict?.outcome !== 'passed')
    throw new CommandError(`The site is no longer offered ${origin}: publish or install it again.`);
  const retried = `The site tries ${origin} again. If machines have left that version, also run: trivet update now --retry`;
  const restarts =
    action === 'rollback' && done.list === 'image'
      ? `\nMachines with A/B slots that run ${origin} now restart with their previous version, one at a time: see trivet update status.`
      : '';
  const text =
    action === 'retry'
      ? retried
      : `The site runs the application of ${done.applied}.${/released volumes/.test(verdict?.reason ?? '') ? ` ${verdict?.reason}` : ''}${restarts}`;
  printText(input, done, `${text}\n`);
}

async function awaitRequest(agent: AgentAddress, name: string | undefined): Promise<ListReleases> {
  for (const end = performance.now() + limitSeconds * 1_000; performance.now() < end; await pause(1_000)) {
    const found = (await readReleases(agent, name))?.find(({ list }) => list === name);
    if (found && !found.isPending) return found;
  }
  throw new CommandError(
    'The cluster has not finished yet, and goes on by itself: see trivet update status.',
  );
}

/** Returns null if they are not known now. */
export function readReleases(agent: AgentAddress, list?: string): Promise<readonly ListReleases[] | null> {
  return askAgent(agent, 'update.release', { action: 'status', list }).then(
    ({ lists }) => lists,
    () => null,
  );
}
