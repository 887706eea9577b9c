/** Follows the end of a container's log. It stands still while the reader has scrolled up. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { PodView } from '../../views.ts';
import { useView } from '../api.ts';
import { clockTime, worstFirst } from '../format.ts';
import { Choice, Command, Empty, Loading, Notice, Section } from './blocks.tsx';

export function Logs({ namespace, pods }: { namespace: string; pods: readonly PodView[] }) {
  const sources = worstFirst(pods).flatMap(({ name: pod, containers, restarts }) =>
    containers.map(({ name, failure }) => ({
      pod,
      failure,
      container: name,
      restarts,
      id: containers.length > 1 ? `${pod} / ${name}` : pod,
    })),
  );
  const failed = sources.find(({ failure }) => failure !== undefined);
  const [chosen, choose] = useState<string>();
  // Until the reader chooses, the panel goes to a container that fails, and then stays there.
  const shown = useRef<string>(undefined);
  shown.current = chosen ?? failed?.id ?? shown.current ?? sources[0]?.id;
  const [wantsPrevious, setPrevious] = useState(false);
  const source = sources.find(({ id }) => id === shown.current) ?? failed ?? sources[0];
  if (source === undefined) return null;
  const { id, pod, container, restarts, failure } = source;
  const isPrevious = wantsPrevious && restarts > 0;
  const runs = (
    <Choice
      label="Run"
      options={[
        [false, 'This run'],
        [true, 'Previous'],
      ]}
      value={isPrevious}
      onChange={setPrevious}
    />
  );
  return (
    <Section title="Logs" aside={restarts > 0 && runs}>
      {sources.length > 1 && (
        <select
          aria-label="Container"
          value={id}
          onChange={({ currentTarget }) => choose(currentTarget.value)}
        >
          {sources.map((one) => (
            <option key={one.id} value={one.id}>
              {one.id}
            </option>
          ))}
        </select>
      )}
      {failure && <Notice>{failure}</Notice>}
      <Lines
        key={`${id} ${isPrevious}`}
        query={{ namespace, pod, container, previous: String(isPrevious) }}
      />
      <Command
        text={`kubectl -n ${namespace} logs ${pod} -c ${container}${isPrevious ? ' --previous' : ''}`}
      />
    </Section>
  );
}

function Lines({ query }: { query: Record<string, string> }) {
  const [isFollowing, setFollowing] = useState(true);
  const { value, failure } = useView<{ text: string }>('logs', query, isFollowing ? 2 : 0);
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (isFollowing) box.current?.scrollTo(0, box.current.scrollHeight);
  }, [value, isFollowing]);
  if (value === undefined) return <Loading failure={failure} />;
  if (value.text === '') return <Empty>This container has written nothing.</Empty>;
  return (
    <>
      {failure && <Notice>{failure.message}</Notice>}
      <div
        class="log"
        role="log"
        aria-live="off"
        ref={box}
        onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) =>
          setFollowing(scrollHeight - scrollTop - clientHeight < 24)
        }
      >
        {value.text
          .trimEnd()
          .split('\n')
          .map((line, index) => (
            <Line key={index} line={line} />
          ))}
      </div>
      {!isFollowing && (
        <button type="button" onClick={() => setFollowing(true)}>
          Paused. Follow new lines
        </button>
      )}
    </>
  );
}

function Line({ line }: { line: string }) {
  const [, time, text = line] = /^(\d{4}-\S+) ?(.*)$/s.exec(line) ?? [];
  // Terminals' colour codes would appear as garbage.
  return (
    <div>
      {time && <time>{clockTime(time)} </time>}
      {text.replace(/\p{Cc}\[[\d;]*[A-Za-z]/gu, '')}
    </div>
  );
}
