/** Measures which lines of the real parts the histories reach, with V8's block coverage of the bundle. */
import { Session } from 'node:inspector/promises';
import { bundleName } from './bundle.ts';

/** Folders and files below `runtime/`. A file counts for the first one that matches. */
const parts = [
  'raft/',
  'datastore/etcd/',
  'datastore/',
  'peers/',
  'cluster/members/',
  'cluster/certificates/',
  'cluster/cluster-clock',
  'cluster/',
  'agent/',
  'kubernetes/apiserver/',
  'kubernetes/controllers/',
  'kubernetes/scheduler/',
  'components/problems/',
  'components/manifests/prepare/',
  'components/manifests/handover/',
  'components/manifests/trial/',
  'components/manifests/rollback/',
  'components/manifests/state/',
  'components/manifests/',
  'components/rollout/',
  'components/storage/arbiter',
  'components/storage/',
];

/** For each part, 1 for each of its lines that was reached, and 0 for each other line. */
export type Coverage = readonly (readonly number[])[];

/** Call it before the bundle is loaded, and the returned function after the last history. */
export async function startCoverage(code: string): Promise<() => Promise<Coverage>> {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { detailed: true });
  return async () => {
    const { result } = await session.post('Profiler.takePreciseCoverage');
    session.disconnect();
    const ranges = result.find(({ url }) => url === bundleName)!.functions.flatMap((one) => one.ranges);
    const isReached = new Uint8Array(code.length);
    // An inner range overrides the ranges around it.
    for (const range of ranges.sort((a, b) => a.startOffset - b.startOffset || b.endOffset - a.endOffset))
      isReached.fill(Math.min(1, range.count), Math.max(0, range.startOffset), range.endOffset);
    return markLines(code, isReached);
  };
}

/** Marks the bundle's lines, which have no types. Comments and lines with only brackets are left out. */
function markLines(code: string, isReached: Uint8Array): Coverage {
  const counts = parts.map((name) => ({ name, lines: [] as number[] }));
  let part: (typeof counts)[number] | undefined;
  for (const { 0: line, index } of code.matchAll(/\S.*/g)) {
    if (line.startsWith('// runtime/'))
      part = counts.find(({ name }) => line.startsWith(`// runtime/${name}`) && !line.includes('/testing/'));
    // esbuild adds the lines that begin with `init_` or a file's name.
    if (part === undefined || /^([/*]|\W*$|(var )?init_|"runtime\/|"use strict)/.test(line)) continue;
    part.lines.push(isReached[index]!);
  }
  return counts.map(({ lines }) => lines);
}

/** Joins the coverage of several processes, and returns one row for each part. */
export function describeCoverage(all: readonly Coverage[]): [string, string][] {
  return (all[0] ?? []).map((lines, part) => {
    const reached = lines.filter((_, line) => all.some((one) => one[part]![line] === 1)).length;
    return [`lines of ${parts[part]}`, `${Math.round((100 * reached) / lines.length)} % of ${lines.length}`];
  });
}
