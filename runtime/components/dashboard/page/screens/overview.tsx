/** The first screen: is it well, what is wrong, and what do I do? */
import { useState } from 'preact/hooks';
import { backupText, byName, count, worstFirst } from '../format.ts';
import { Row, type ScreenProps, Section } from '../parts/blocks.tsx';
import { Icon } from '../parts/icon.tsx';
import { isAbout, ProblemCard } from '../parts/problem-card.tsx';
import { verdictOf } from '../verdict.ts';
import { ApplicationRows } from './applications.tsx';
import { MachineRow } from './machines.tsx';

const maxShown = 6;

export function Overview({ site, isSilent = false }: ScreenProps) {
  const { problems, machines, applications, singlePoints } = site;
  const { tone, title, text } = verdictOf(site, isSilent);
  const [showsAll, setShowsAll] = useState(false);
  const more = (screen: string, words: string) => (
    <a class="link" href={`#${screen}`}>
      {words}
      <Icon name="next" />
    </a>
  );
  return (
    <>
      <div class={`verdict ${tone}`} role="status">
        <Icon name={tone} />
        <div class="grow">
          <h1>{title}</h1>
          <p>{text}</p>
        </div>
      </div>
      {site.backup !== null && <p class="backup">Last backup: {backupText(site.backup, site.now)}</p>}
      {problems.length > 0 && (
        <section class="columns" aria-label="Problems">
          {problems.slice(0, showsAll ? undefined : maxShown).map((problem) => (
            <ProblemCard
              key={problem.key}
              problem={problem}
              application={applications.find((one) => isAbout(problem, one))}
            />
          ))}
        </section>
      )}
      {!showsAll && problems.length > maxShown && (
        <button type="button" onClick={() => setShowsAll(true)}>
          Show {problems.length - maxShown} more
        </button>
      )}
      <div class="columns">
        {machines && (
          <Section
            title="Machines"
            aside={more(
              'machines',
              `${machines.filter(({ isOnline }) => isOnline).length} of ${machines.length} online`,
            )}
          >
            <ul class="card rows">
              {worstFirst(machines)
                .slice(0, maxShown)
                .sort(byName)
                .map((machine) => (
                  <MachineRow key={machine.name} machine={machine} />
                ))}
            </ul>
          </Section>
        )}
        {applications.length > 0 && (
          <Section title="Applications" aside={more('applications', `All ${applications.length}`)}>
            <ApplicationRows applications={worstFirst(applications).slice(0, maxShown)} first="namespace" />
          </Section>
        )}
        {singlePoints && singlePoints.stopped > 0 && (
          <Section
            title="If one machine is lost"
            aside={<span>{count(singlePoints.stopped, 'application')} would stop</span>}
          >
            <ul class="card rows">
              {singlePoints.workloads.slice(0, maxShown).map(({ subject, title, advice, returns }) => (
                <Row
                  key={subject}
                  name={subject}
                  text={`${title.replace(subject, 'It')} ${advice}`}
                  state={{ tone: 'neutral', text: returns ? 'Returns' : 'Stays down' }}
                />
              ))}
            </ul>
          </Section>
        )}
      </div>
    </>
  );
}
