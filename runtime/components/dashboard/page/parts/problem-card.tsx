/** One problem: what is wrong, what to do, and the command for it. */
import type { Problem } from '../../../../base/problems/problem.ts';
import type { ApplicationName } from '../../views.ts';
import { linkTo } from '../format.ts';
import { Command } from './blocks.tsx';
import { Icon } from './icon.tsx';

export function isAbout(problem: Problem, { kind, namespace, name }: ApplicationName): boolean {
  return problem.subject === `${kind} ${namespace}/${name}`;
}

export function ProblemCard({
  problem,
  application,
}: {
  problem: Problem;
  application?: ApplicationName | undefined;
}) {
  const { kind, severity, title, advice, command, nodes, since } = problem;
  const tone = severity === 'info' ? 'neutral' : severity;
  return (
    <article class={`card problem ${tone}`}>
      <h2>
        <Icon name={tone} />
        <span>
          <span class="unseen">{severity}: </span>
          {title}
        </span>
      </h2>
      {advice && (
        <p>
          {advice
            .split(/( --[a-z-]+)/)
            .map((part, index) => (index % 2 ? <span class="option">{part}</span> : part))}
        </p>
      )}
      {kind === 'StatusWarning' && nodes.length > 0 && <small>Reported by {nodes.join(', ')}</small>}
      {since !== undefined && severity !== 'info' && <small>Since {new Date(since).toLocaleString()}</small>}
      {command && <Command text={command} />}
      {application && (
        <a class="link" href={linkTo(application)}>
          Logs and events
          <Icon name="next" />
        </a>
      )}
    </article>
  );
}
