/** Formats the output of `trivet config`. */
import {
  type ConfigReport,
  type ExplainedSource,
  type ExplainedValue,
  inParts,
  type Origin,
} from '../config/explain.ts';

/** Returns the values with the same structure as in a configuration file. */
export function valuesTree({ values }: ConfigReport): Record<string, unknown> {
  const tree: Record<string, unknown> = {};
  for (const { path, value } of values) {
    let holder = tree;
    for (const step of path.slice(0, -1)) {
      holder[step] ??= {};
      holder = holder[step] as Record<string, unknown>;
    }
    holder[path.at(-1)!] = value;
  }
  return tree;
}

export function formatExplained(report: ConfigReport): string {
  const rows = report.values.flatMap(rowsOf);
  const width = Math.min(48, Math.max(...rows.map(([setting]) => setting.length)));
  const lines = [
    ...rows.map(([setting, origin]) => `${setting.padEnd(width)}  # ${origin}`),
    '',
    'Sources (each one overrides those before it):',
    ...report.sources.flatMap((source) => [
      `  ${source.place}: ${stateOf(source)}`,
      ...(source.remarks ?? []).map((remark) => `    ${remark}`),
    ]),
    ...(report.changed
      ? [
          'The sources have changed since the agent started. The agent uses the new values from its next start on.',
        ]
      : []),
    ...(report.state === 'waiting' ? ['No source names a cluster: this machine waits.'] : []),
  ];
  return `${lines.join('\n')}\n`;
}

function rowsOf({ path, value, origin, overridden }: ExplainedValue): [setting: string, origin: string][] {
  const where = origin === null ? 'default' : formatOrigin(origin);
  return [
    [`${path.join('.')}: ${JSON.stringify(value)}`, where],
    ...overridden.map((below): [string, string] => [
      `  instead of ${JSON.stringify(below.value)}`,
      formatOrigin(below),
    ]),
  ];
}

function formatOrigin({ place, line }: Origin): string {
  return line === 0 ? place : `${place}, line ${line}`;
}

function stateOf({ name, serves, problem, note }: ExplainedSource): string {
  if (inParts.includes(name) && problem !== null) return `only used in part: ${problem}`;
  if (problem !== null) {
    const instead =
      serves === 'kept' ? 'cannot be used, so its last valid content stays in force' : 'cannot be used';
    return `${instead}: ${problem.replaceAll('\n', '\n    ')}`;
  }
  if (serves === 'kept') return `${note ?? 'missing'}; its last valid content stays in force`;
  return serves === 'now' ? 'used' : (note ?? 'sets nothing');
}
