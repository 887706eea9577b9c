/** `trivet fleet rollout VERSION`: reads the options, runs one step, and prints the result. */
import path from 'node:path';
import type { Input } from '../../runtime/cli/words/command.ts';
import { indexPath } from '../../runtime/machine/updates/source/channel-index.ts';
import { maxCanaries, maxWaves } from '../../runtime/machine/updates/source/wave-rollout.ts';
import { BuildError } from '../base/build-error.ts';
import { readReports } from '../fleet/reports/read-reports.ts';
import { readFleet } from '../fleet/sites/fleet-directory.ts';
import { printableJson, printableLines } from '../fleet/status/printable.ts';
import { advanceRollout } from '../fleet/waves/advance-rollout.ts';
import { describeRollout, formatRollout } from '../fleet/waves/describe-rollout.ts';
import type { WaveRules } from '../fleet/waves/plan-waves.ts';
import { readLabels } from './fleet-status.ts';
import { chooseKeys, readChannel } from './publish.ts';

const maxSoakMinutes = 30 * 24 * 60;

export async function rolloutCommand(fleet: string, version: string, input: Input): Promise<void> {
  const [action = 'step'] = (['pause', 'resume', 'restart'] as const).filter((name) => input.flag(name));
  const request = { version, action, rules: readRules(input) } as const;
  const [directory, channel] = [
    input.text('source') ?? 'updates',
    readChannel(input.text('channel') ?? 'stable'),
  ];
  const isDryRun = input.flag('dryRun');
  const say = (text: string): void => void process.stderr.write(printableLines([text]));
  const keys = await chooseKeys(directory, input, say);
  const read = async () => await readReports(fleet, await readFleet(fleet));
  const result = describeRollout(
    await advanceRollout(request, { directory, channel, keys, isDryRun, read, say }),
  );
  const change = isDryRun ? 'would change' : 'has changed: upload it';
  const last = `${path.join(directory, indexPath(channel))} ${result.changed ? change : 'is unchanged'}.`;
  process.stdout.write(
    input.flag('json') ? printableJson(result) : printableLines([...formatRollout(result), last]),
  );
  // The run that pauses must succeed, or a CI job would not upload the index that stops the version.
  if (result.state === 'paused' && !result.changed && action !== 'pause') process.exitCode = 1;
}

export function readRules(input: Input): Partial<WaveRules> {
  const [waves, canaries, healthy, failed] = ['waves', 'canary', 'minHealthy', 'maxFailed'].map((name) =>
    input.text(name),
  );
  return {
    ...(waves !== undefined && { waves: readWaves(waves) }),
    ...(input.text('label') !== undefined && { labels: readLabels(input) }),
    ...(canaries !== undefined && { canaries: readCanaries(canaries) }),
    ...(healthy !== undefined && { minHealthyPercent: readPercent('--min-healthy', healthy, 1) }),
    ...(failed !== undefined && { maxFailedPercent: readPercent('--max-failed', failed, 0) }),
    ...(input.text('soak') !== undefined && { soakMinutes: readSoak(input) }),
  };
}

function readWaves(text: string): number[] {
  const waves = text.split(',').map((part) => readPercent('--waves', part, 0));
  if (waves.length <= maxWaves && waves.every((wave, index) => wave > (waves[index - 1] ?? 0))) return waves;
  throw new BuildError(
    'usage',
    `--waves ${text}: must be up to ${maxWaves} rising percentages above 0, such as 1,10,50,100.`,
  );
}

function readCanaries(text: string): string[] {
  const names = [...new Set(text.split(',').map((name) => name.trim()))].sort();
  if (names.length <= maxCanaries && !names.includes('')) return names;
  throw new BuildError('usage', `--canary must name 1 to ${maxCanaries} sites, separated by commas.`);
}

function readPercent(option: string, text: string, least: number): number {
  const percent = Number(/^(\d+(?:\.\d+)?) ?%?$/.exec(text.trim())?.[1]);
  if (percent >= least && percent <= 100) return percent;
  throw new BuildError('usage', `${option}: "${text}" is not a percentage from ${least} to 100.`);
}

function readSoak(input: Input): number {
  const minutes = input.count('soak', 0);
  if (minutes <= maxSoakMinutes) return minutes;
  throw new BuildError('usage', `--soak must be at most ${maxSoakMinutes} minutes, which is 30 days.`);
}
