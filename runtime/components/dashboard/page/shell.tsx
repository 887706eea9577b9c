/** The frame of all screens: the header, the navigation, and the notices about outdated data. */
import { useEffect, useRef } from 'preact/hooks';
import type { SiteView } from '../views.ts';
import { type Failure, signOut, useView } from './api.ts';
import { clockTime, isTroubled } from './format.ts';
import { Loading, Notice } from './parts/blocks.tsx';
import { Icon } from './parts/icon.tsx';
import { Application } from './screens/application.tsx';
import { Applications } from './screens/applications.tsx';
import { Graphs } from './screens/graphs.tsx';
import { Machines } from './screens/machines.tsx';
import { Overview } from './screens/overview.tsx';
import { System } from './screens/system.tsx';
import { Volumes } from './screens/volumes.tsx';
import { verdictOf } from './verdict.ts';

function tabsOf({ machines, applications, volumes, maySeeSystem }: SiteView) {
  const all = [
    { id: 'overview', title: 'Overview', Screen: Overview, items: [] },
    { id: 'machines', title: 'Machines', Screen: Machines, items: machines },
    { id: 'applications', title: 'Apps', Screen: Applications, items: applications },
    { id: 'volumes', title: 'Volumes', Screen: Volumes, items: volumes },
    { id: 'graphs', title: 'Graphs', Screen: Graphs, items: machines && [] },
    { id: 'system', title: 'System', Screen: System, items: maySeeSystem ? [] : null },
  ] as const;
  return all.flatMap((tab) =>
    tab.items === null ? [] : { ...tab, troubled: tab.items.filter(isTroubled).length },
  );
}

export function Shell({ screen, query }: { screen: string; query: URLSearchParams }) {
  const { value: site, failure } = useView<SiteView>('site');
  const main = useRef<HTMLElement>(null);
  const place = `${screen}?${query}`;
  useEffect(() => {
    scrollTo(0, 0);
    main.current?.focus({ preventScroll: true });
  }, [place]);
  useEffect(() => {
    if (site) document.title = `${verdictOf(site, failure !== undefined).title} · ${site.cluster}`;
  });
  if (site === undefined)
    return (
      <main class="door">
        <Loading failure={failure} />
      </main>
    );
  const tabs = tabsOf(site);
  const { Screen = Overview, id = 'overview' } = tabs.find((tab) => tab.id === screen) ?? {};
  const isOutdated = failure !== undefined || !site.hasQuorum;
  return (
    <div class="shell">
      <header>
        <img src="/icon.svg" alt="Trivet" width="32" height="32" />
        <div class="grow">
          <strong>{site.cluster}</strong>
          <small class={`live ${isOutdated ? 'warning' : 'good'}`}>
            {failure ? 'No answer' : site.hasQuorum ? 'Live' : 'Last copy'} from {site.node}
          </small>
        </div>
      </header>
      <nav aria-label="Screens">
        {tabs.map((tab) => (
          <a key={tab.id} href={`#${tab.id}`} aria-current={tab.id === id ? 'page' : undefined}>
            <Icon name={tab.id} />
            {tab.title}
            {tab.troubled > 0 && (
              <b>
                {tab.troubled}
                <span class="unseen"> with problems</span>
              </b>
            )}
          </a>
        ))}
      </nav>
      <main ref={main} tabIndex={-1} class={isOutdated ? 'outdated' : ''}>
        <Outdated site={site} failure={failure} />
        {id === 'applications' && query.has('name') ? (
          <Application key={place} site={site} query={query} />
        ) : (
          <Screen key={place} site={site} query={query} isSilent={failure !== undefined} />
        )}
      </main>
      <footer>
        <small class="grow">
          Read-only, as <strong>{site.user}</strong>
        </small>
        <button type="button" onClick={signOut}>
          Sign out
        </button>
      </footer>
    </div>
  );
}

function Outdated({
  site: { node, now, hasQuorum, hasCopy },
  failure,
}: {
  site: SiteView;
  failure: Failure | undefined;
}) {
  if (failure)
    return (
      <Notice>
        {failure.message} You see the state of {clockTime(now)}. The page keeps trying.
      </Notice>
    );
  if (!hasCopy)
    return (
      <Notice>{node} has no copy of the cluster’s data now, so applications and volumes are missing.</Notice>
    );
  return hasQuorum ? null : (
    <Notice>No quorum: you see the last copy on {node}, which may be outdated.</Notice>
  );
}
