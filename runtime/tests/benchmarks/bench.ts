/**
 * The common parts of all measurements: their options, rounds that alternate between Trivet and etcd, and
 * rows of the table.
 */
import type { LoadClient } from './load.ts';
import { median } from './statistics.ts';
import type { Subject } from './subject.ts';

export interface Row {
  readonly name: string;
  readonly unit: string;
  /** Whether a higher or a lower value is better. */
  readonly better: 'higher' | 'lower';
  readonly trivet: number | null;
  readonly etcd: number | null;
}

export interface Bench {
  readonly subjects: readonly Subject[];
  readonly client: LoadClient;
  readonly directory: string;
  /** The path of the executable that devices run. If undefined, the agents run from their sources. */
  readonly program: string | undefined;
  readonly rounds: number;
  readonly roundMilliseconds: number;
  readonly faults: number;
  readonly idleMilliseconds: number;
  readonly saturationMilliseconds: number;
  readonly say: (line: string) => void;
}

export type Measurement = (bench: Bench) => Promise<Row[]>;

type Figures<K extends string> = Readonly<Record<K, number>>;

/** Measures every subject (Trivet and etcd) in each round. The order is reversed from round to round. */
export async function inTurns<K extends string>(
  bench: Bench,
  measure: (subject: Subject) => Promise<Figures<K>>,
): Promise<ReadonlyMap<string, readonly Figures<K>[]>> {
  const results = new Map<string, Figures<K>[]>(bench.subjects.map((subject) => [subject.name, []]));
  for (let round = 0; round < bench.rounds; round += 1) {
    const order = round % 2 === 0 ? bench.subjects : [...bench.subjects].reverse();
    for (const subject of order) results.get(subject.name)!.push(await measure(subject));
  }
  return results;
}

/** A row with the median of the rounds. */
export function row<K extends string>(
  name: string,
  unit: string,
  better: Row['better'],
  measured: ReadonlyMap<string, readonly Figures<K>[]>,
  figure: K,
): Row {
  const of = (side: string): number | null => {
    const rounds = measured.get(side);
    return rounds === undefined || rounds.length === 0 ? null : median(rounds.map((round) => round[figure]));
  };
  return { name, unit, better, trivet: of('trivet'), etcd: of('etcd') };
}
