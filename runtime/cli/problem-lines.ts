/** Formats the problems of a status. Each is one line `warning:`, with indented details below it. */

import type { ClusterStatus } from '../admin/protocol.ts';
import type { Problem } from '../base/problems/problem.ts';
import { sentencesOf } from '../base/problems/problem.ts';
import { oneLine } from '../base/terminal-output.ts';

/** Further warnings are only counted. */
const maxShown = 40;
const indent = ' '.repeat('warning:   '.length);

export function formatProblems({ warnings, problems = [], self }: ClusterStatus): readonly string[] {
  const byText = new Map(problems.map((one) => [sentencesOf(one), one]));
  const lines = warnings.slice(0, maxShown).flatMap((text) => {
    const problem = byText.get(text);
    const details = problem ? detailsOf(problem, self.name) : [];
    return [`warning:   ${text}`, ...details.map((line) => indent + line)];
  });
  if (warnings.length > maxShown)
    lines.push(`warning:   And ${warnings.length - maxShown} more: trivet status --json`);
  // Further lines are indented, so that a quoted log cannot pass for a line of the status.
  return lines.map((line) => line.split('\n').map(oneLine).join(`\n${indent}`));
}

function detailsOf(problem: Problem, self: string): readonly string[] {
  const { code, severity, since, nodes, command, log } = problem;
  const facts = [
    code,
    severity === 'critical' && severity,
    nodes.length > 0 && !nodes.includes(self) && `on ${nodes.join(' and ')}`,
    since && `since ${new Date(since).toISOString().slice(0, 16).replace('T', ' ')} UTC`,
  ];
  const next = sentencesOf(problem).includes(command) ? '' : `. See: ${command}`;
  return [
    facts.filter(Boolean).join(', ') + next,
    ...(log
      ? log
          .trimEnd()
          .split('\n')
          .map((line) => `| ${line}`)
      : []),
  ];
}
