/** Formats the summary of many runs, and the description of a failed run. Pure. */
import type { RunResult } from './run-result.ts';
import type { SeedResult } from './run-seed.ts';

export interface Summary {
  seeds: number;
  failedSeeds: number[];
  steps: number;
  virtualMilliseconds: number;
  nodes: number;
  leaderChanges: number;
  snapshots: number;
  membershipChanges: number;
  spares: number;
  newIdentities: number;
  entries: number;
  acknowledged: number;
  unknown: number;
  leases: number;
  watchRestarts: number;
  checks: number;
  faults: Record<string, number>;
  /** The combined hash of all runs. The same seeds give the same hash, in whatever order they run. */
  traceHash: string;
}

export function emptySummary(): Summary {
  return {
    seeds: 0,
    failedSeeds: [],
    steps: 0,
    virtualMilliseconds: 0,
    nodes: 0,
    leaderChanges: 0,
    snapshots: 0,
    membershipChanges: 0,
    spares: 0,
    newIdentities: 0,
    entries: 0,
    acknowledged: 0,
    unknown: 0,
    leases: 0,
    watchRestarts: 0,
    checks: 0,
    faults: {},
    traceHash: '00000000',
  };
}

export function addResult(summary: Summary, result: SeedResult | RunResult): void {
  summary.seeds += 1;
  if (result.failure !== null) summary.failedSeeds.push(result.seed);
  summary.steps += result.steps;
  summary.virtualMilliseconds += result.virtualMilliseconds;
  summary.traceHash = combineHashes(summary.traceHash, result.traceHash);
  for (const [name, count] of Object.entries(result.faults))
    summary.faults[name] = (summary.faults[name] ?? 0) + count;
  // A run whose process crashed has no further counts.
  if (!('nodes' in result)) return;
  summary.nodes += result.nodes;
  summary.leaderChanges += result.leaderChanges;
  summary.snapshots += result.snapshots;
  summary.membershipChanges += result.cluster.membershipChanges;
  summary.spares += result.cluster.spares;
  summary.newIdentities += result.cluster.newIdentities;
  summary.entries += result.entries;
  summary.acknowledged += result.acknowledged;
  summary.unknown += result.unknown;
  summary.leases += result.leases;
  summary.watchRestarts += result.watchRestarts;
  summary.checks += result.checks;
}

export function describeSummary(summary: Summary, realSeconds: number): string {
  const hours = (summary.virtualMilliseconds / 3_600_000).toFixed(1);
  const perSecond = Math.round(summary.steps / Math.max(realSeconds, 0.001));
  const faults = Object.entries(summary.faults).sort(([, one], [, other]) => other - one);
  const rows: (readonly [string, string])[] = [
    ['seeds', `${count(summary.seeds)}, failed: ${count(summary.failedSeeds.length)}`],
    ['steps', `${count(summary.steps)} in ${realSeconds.toFixed(0)} s (${count(perSecond)} per second)`],
    ['virtual time', `${hours} h in all runs together, with ${count(summary.nodes)} machines`],
    ['leaders elected', count(summary.leaderChanges)],
    [
      'membership changes',
      `${count(summary.membershipChanges)}, spares: ${count(summary.spares)}, machines replaced: ${count(summary.newIdentities)}`,
    ],
    ['snapshots installed', count(summary.snapshots)],
    ['log entries committed', count(summary.entries)],
    [
      'operations',
      `${count(summary.acknowledged)} acknowledged, ${count(summary.unknown)} of unknown outcome`,
    ],
    ['watch connections', count(summary.watchRestarts)],
    ['leases', count(summary.leases)],
    ['checks', count(summary.checks)],
    ['trace hash', summary.traceHash],
    ...faults.map(([name, number]) => [`fault: ${name}`, count(number)] as const),
  ];
  return formatRows(rows);
}

export function formatRows(rows: readonly (readonly [string, string])[]): string {
  const width = Math.max(...rows.map(([name]) => name.length));
  return rows.map(([name, value]) => `${name.padEnd(width)}  ${value}`).join('\n');
}

/**
 * Describes the broken rule, how to repeat the run, and the last events before the failure.
 * @param options the command-line options that are needed to repeat the run
 */
export function describeFailure(
  { seed, failure, steps }: RunResult,
  options: string,
  title = 'the last events (virtual milliseconds, event)',
): string {
  if (failure === null) return '';
  return [
    `FAILED  seed ${seed} after ${count(steps)} steps: ${failure.message}`,
    '',
    `  to repeat it: npm run simulate -- --seed ${seed} --seeds 1 ${options}`,
    `  ${title}:`,
    ...failure.lastEvents.map((event) => `    ${event}`),
  ].join('\n');
}

/** Combines the hashes of two runs. The result does not depend on their order. */
export function combineHashes(one: string, other: string): string {
  const both = (Number.parseInt(one, 16) ^ Number.parseInt(other || '0', 16)) >>> 0;
  return both.toString(16).padStart(8, '0');
}

export function count(value: number): string {
  return value.toLocaleString('en-US');
}
