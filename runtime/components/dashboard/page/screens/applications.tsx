/** All applications by namespace, those with problems first. */
import { useLayoutEffect, useState } from 'preact/hooks';
import type { ApplicationView } from '../../views.ts';
import { count, facts, linkTo, worstFirst } from '../format.ts';
import { Empty, Row, type ScreenProps, Section } from '../parts/blocks.tsx';

/** The list with its last search, for the way back from an application. */
export const listLink = { hash: '#applications' };

export function Applications({ site: { applications }, query }: ScreenProps) {
  const [wanted, setWanted] = useState(query.get('find') ?? '');
  useLayoutEffect(() => {
    listLink.hash = `#applications${wanted && `?${new URLSearchParams({ find: wanted })}`}`;
    history.replaceState(null, '', listLink.hash);
  }, [wanted]);
  const found = worstFirst(applications).filter(({ name, namespace, nodes }) =>
    [name, namespace, ...nodes].some((text) => text.includes(wanted.trim().toLowerCase())),
  );
  return (
    <>
      <div class="heading">
        <h1>Applications</h1>
        <input
          type="search"
          aria-label="Find applications"
          placeholder="Name, namespace or machine"
          value={wanted}
          onInput={({ currentTarget }) => setWanted(currentTarget.value)}
        />
      </div>
      {found.length === 0 && (
        <Empty>
          {applications.length > 0
            ? 'No application matches.'
            : 'There are no applications that you may see.'}
        </Empty>
      )}
      {[...new Set(found.map(({ namespace }) => namespace))].map((namespace) => (
        <Section key={namespace} title={namespace}>
          <ApplicationRows applications={found.filter((one) => one.namespace === namespace)} first="kind" />
        </Section>
      ))}
    </>
  );
}

export function ApplicationRows({
  applications,
  first,
}: {
  applications: readonly ApplicationView[];
  first: 'kind' | 'namespace';
}) {
  return (
    <ul class="card rows copied">
      {applications.map((one) => (
        <Row
          key={linkTo(one)}
          link={linkTo(one)}
          name={one.name}
          state={one.state}
          text={facts(one[first], one.summary, one.restarts > 0 && count(one.restarts, 'restart'))}
        >
          <Addresses application={one} />
        </Row>
      ))}
    </ul>
  );
}

export function Addresses({ application: { pages = [] } }: { application: ApplicationView }) {
  const show = (address: string) =>
    /^https?:\/\//.test(address) ? (
      <a key={address} href={address} target="_blank" rel="noreferrer">
        {address}
      </a>
    ) : (
      <small key={address}>{address}</small>
    );
  return <>{pages.map(show)}</>;
}
