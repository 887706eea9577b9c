/** Describes the result of a rollout's step, as data for `--json` and as lines. Pure. */

import { alignColumns } from '../../../runtime/cli/align-columns.ts';
import { count } from '../../../runtime/components/dashboard/page/format.ts';
import { formatTime } from '../status/site-details.ts';
import type { Advance } from './advance-rollout.ts';
import { countWaves, splitWaves, type Tally } from './count-waves.ts';
import { areEarlierUnhealthy, isMostlySilent, neededHealthy } from './plan-waves.ts';

const columns = [
  ['total', 'Sites'],
  ['healthy', 'Healthy'],
  ['pending', 'Pending'],
  ['held', 'Held'],
  ['unhealthy', 'Unhealthy'],
  ['broken', 'Broken'],
  ['fellBack', 'Rolled back'],
  ['silent', 'Silent'],
] as const;
/** Further sites with the same outcome are named only in JSON. */
const maxNames = 8;

/** The rollout of a revision has no index. */
type Step = Omit<Advance, 'index'> & Partial<Pick<Advance, 'index'>>;

export function describeRollout(advance: Step) {
  const { index, rollout, observation, isChanged } = advance;
  const { version, state, wave, waves, labels, canaries } = rollout;
  const tallies = observation === null ? [] : countWaves(rollout, observation);
  const offered = splitWaves(rollout, observation?.sites ?? [])
    .slice(0, wave + 1)
    .flat();
  return {
    version,
    channel: index?.channel,
    state,
    wave: wave + 1,
    text: explain(advance, tallies[wave]),
    labels,
    canaries,
    urgent: rollout.urgent?.length ?? 0,
    changed: isChanged,
    waves: tallies.map((tally, position) => ({ percent: waves[position], ...tally })),
    notCounted: new Set([...rollout.excused, ...rollout.accepted]).size,
    sites: offered.map(({ name, outcome }) => ({ name, outcome })),
  };
}

export function formatRollout({
  text,
  wave,
  waves,
  sites,
  notCounted,
  urgent,
}: ReturnType<typeof describeRollout>): readonly string[] {
  if (waves.length === 0) return [text];
  const rows = waves.map((one, position) => [
    String(position + 1),
    one.percent === 0 ? (urgent > 0 ? 'repairs' : 'canaries') : `${one.percent} %`,
    ...columns.map(([key]) => (position < wave || key === 'total' ? String(one[key]) : '')),
  ]);
  const named = columns.toReversed().flatMap(([key, title]) => {
    const names = sites.filter(({ outcome }) => outcome === key && key !== 'healthy').map(({ name }) => name);
    return names.length === 0
      ? []
      : [`${title}: ${names.slice(0, maxNames).join(', ')}${names.length > maxNames ? ', …' : ''}`];
  });
  return [
    text,
    '',
    ...alignColumns([['WAVE', 'SHARE', ...columns.map(([, title]) => title.toUpperCase())], ...rows]),
    '',
    ...named,
    ...(notCounted > 0
      ? [`Not counted: ${count(notCounted, 'site')} with earlier or accepted problems`]
      : []),
  ];
}

function explain({ rollout, index, observation }: Step, tally: Tally | undefined): string {
  const { version, state, wave, waves, healthySince, soakMinutes } = rollout;
  const subject = `The rollout of ${version}`;
  if (state === 'done') return `${subject} is done.`;
  if (state === 'paused' || tally === undefined)
    return `${subject} is paused until --resume. ${rollout.reason}`;
  const position = `${subject} is in wave ${wave + 1} of ${waves.length}`;
  if (index?.paused) return `${position}, but the channel is paused: trivet publish DIRECTORY --resume`;
  if (observation && isMostlySilent(rollout, observation))
    return `${position}, and waits because fewer than half of all sites report.`;
  if (observation && areEarlierUnhealthy(rollout, countWaves(rollout, observation)))
    return `${position}, and waits because sites of the earlier waves are unhealthy. To stop counting them: --resume`;
  return healthySince === null
    ? `${position}, and needs ${count(neededHealthy(rollout, tally), 'healthy site')} in it.`
    : `${position}, whose sites must still report as healthy after ${formatTime(Date.parse(healthySince) + soakMinutes * 60_000)}.`;
}
