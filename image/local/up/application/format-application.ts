/** Words the application's state for the end of `trivet up`. Pure. */
import { oneLine } from '../../../../runtime/base/terminal-output.ts';
import { describeVerdict } from '../../../../runtime/components/manifests/state/describe-verdict.ts';
import type { ApplicationState } from './application-state.ts';

/** Returns paragraphs, each after an empty line. */
export function formatApplication({
  release,
  isApplied,
  unapplied,
  workloads,
  addresses,
}: ApplicationState): readonly string[] {
  const notes = [
    ...(release?.outcome === 'stopped' ? [describeVerdict(release)] : []),
    ...unapplied.map((text) => `Not applied yet: ${text}`),
    ...(isApplied || unapplied.length > 0 ? [] : ['The manifests are not applied yet.']),
  ];
  const states = workloads.map(
    ({ name, state, problem, command }) =>
      [name, state === 'ready' ? state : `${state}: ${problem}${command && ` See: ${command}`}`] as const,
  );
  return [
    ...paragraph('Application:', [...columns(states), ...notes]),
    ...paragraph('Addresses:', columns(addresses.map(({ name, text }) => [name, text]))),
  ];
}

function columns(rows: readonly (readonly [string, string])[]): readonly string[] {
  const width = rows.reduce((widest, [name]) => Math.max(widest, name.length), 0);
  return rows.map(([name, text]) => `${name.padEnd(width)}  ${text}`);
}

/** The messages of pods can have control characters. */
function paragraph(heading: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : ['', heading, ...lines.map((line) => `  ${oneLine(line)}`)];
}
