/** One application: its problem, pods, logs, events and load. */
import { useRef, useState } from 'preact/hooks';
import type { ApplicationDetails, EventView, Graph, PodView, Usage } from '../../views.ts';
import { useView } from '../api.ts';
import { age, bytes, count, facts, linkTo, shortImage, units, worstFirst } from '../format.ts';
import { Badge, Empty, Loading, Row, type ScreenProps, Section } from '../parts/blocks.tsx';
import { Charts, HoursChoice } from '../parts/chart.tsx';
import { Icon } from '../parts/icon.tsx';
import { Logs } from '../parts/logs.tsx';
import { isAbout, ProblemCard } from '../parts/problem-card.tsx';
import { Addresses, listLink } from './applications.tsx';

export function Application({ site, query }: ScreenProps) {
  const { kind = '', namespace = '', name = '' } = Object.fromEntries(query);
  const id = { kind, namespace, name };
  const { value: details, failure } = useView<ApplicationDetails>('application', id);
  const application = site.applications.find((one) => linkTo(one) === linkTo(id));
  const problem = site.problems.find((one) => isAbout(one, id));
  return (
    <>
      <div>
        <a class="link" href={listLink.hash}>
          <Icon name="back" />
          Applications
        </a>
        {application && (
          <div class="heading copied">
            <div class="grow">
              <h1>{name}</h1>
              <small>{facts(`${kind} in ${namespace}`, application.summary)}</small>
            </div>
            <Badge state={application.state} />
          </div>
        )}
        <div class="addresses">{application && <Addresses application={application} />}</div>
      </div>
      {problem && <ProblemCard problem={problem} />}
      {details === undefined ? (
        <Loading failure={failure} />
      ) : (
        <>
          {details.owner && <small>{details.owner}</small>}
          <Pods pods={details.pods} now={site.now} />
          <div class="columns">
            <Logs namespace={namespace} pods={details.pods} />
            <Events events={details.events} now={site.now} />
          </div>
          {site.hasMonitoring ? <History id={id} /> : <RecentLoad pods={details.pods} now={site.now} />}
          <Chips
            title="Images"
            texts={details.pods.flatMap(({ containers }) => containers.map(({ image }) => image))}
          />
          <Chips title="Labels" texts={Object.entries(details.labels).map((label) => label.join('='))} />
        </>
      )}
    </>
  );
}

function Pods({ pods, now }: { pods: readonly PodView[]; now: number }) {
  const rows = worstFirst(pods).map(({ name, state, node, created, restarts, usage, containers }) => {
    const load = usage && facts(units.cores(usage.cores), bytes(usage.memoryBytes));
    const text = facts(
      node || 'no machine',
      shortImage(containers[0]?.image ?? ''),
      `${age(created, now)} old`,
      restarts > 0 && count(restarts, 'restart'),
      load,
    );
    return <Row key={name} name={name} state={state} text={text} />;
  });
  return (
    <Section title="Pods">
      {rows.length > 0 ? <ul class="card rows copied">{rows}</ul> : <Empty>There are no pods to show.</Empty>}
    </Section>
  );
}

function Events({ events, now }: { events: readonly EventView[] | null; now: number }) {
  const rows = events?.map(({ isWarning, reason, message, object, count, time }, index) => (
    <li key={index} class={isWarning ? 'event warning' : 'event'}>
      <div class="heading">
        <strong>
          {isWarning && <Icon name="warning" />}
          {reason}
        </strong>
        <small>{facts(count > 1 && `${count} times`, `${age(time, now)} ago`)}</small>
      </div>
      <p>{message}</p>
      <small>{object}</small>
    </li>
  ));
  return (
    <Section title="Events">
      {rows?.length ? (
        <ul class="card rows events">{rows}</ul>
      ) : (
        <Empty>{rows ? 'There are no recent events.' : 'You have no right to list events here.'}</Empty>
      )}
    </Section>
  );
}

function History({ id }: { id: Record<string, string> }) {
  const [hours, setHours] = useState(1);
  const { value, failure } = useView<Graph[]>('graphs', { ...id, hours: String(hours) }, 30);
  return (
    <Section title="Load" aside={<HoursChoice value={hours} onChange={setHours} />}>
      {value && !failure ? <Charts graphs={value} /> : <Loading failure={failure} />}
    </Section>
  );
}

const stepSeconds = 15;

/** Without the addon `monitoring`, the page collects the values itself. */
function RecentLoad({ pods, now }: { pods: readonly PodView[]; now: number }) {
  const samples = useRef(new Map<number, readonly Usage[]>()).current;
  const time = Math.floor(now / 1000 / stepSeconds) * stepSeconds;
  const usages = pods.flatMap(({ usage }) => usage ?? []);
  if (usages.length > 0) samples.set(time, usages);
  for (const old of samples.keys()) if (old > time || old < time - 3600) samples.delete(old);
  const graph = (title: string, unit: Graph['unit'], field: keyof Usage): Graph => {
    const points = [...samples].map(
      ([at, all]) => [at, all.reduce((sum, one) => sum + one[field], 0)] as const,
    );
    return { title, unit, stepSeconds, series: [{ name: 'All pods', points }] };
  };
  return samples.size === 0 ? null : (
    <Section title="Load" aside={<small>Since you opened this screen</small>}>
      <Charts graphs={[graph('CPU', 'cores', 'cores'), graph('Memory', 'bytes', 'memoryBytes')]} />
    </Section>
  );
}

function Chips({ title, texts }: { title: string; texts: readonly string[] }) {
  return texts.length === 0 ? null : (
    <Section title={title}>
      <ul class="chips">
        {[...new Set(texts)].map((text) => (
          <li key={text}>{text}</li>
        ))}
      </ul>
    </Section>
  );
}
