/** Updates and addons. */
import type { SystemView } from '../../views.ts';
import { useView } from '../api.ts';
import { byName, worstFirst } from '../format.ts';
import { Command, Empty, Loading, Row, Section } from '../parts/blocks.tsx';

export function System() {
  const { value, failure } = useView<SystemView>('system', {}, 4);
  if (value === undefined) return <Loading failure={failure} />;
  const { updates, addons } = value;
  return (
    <>
      <h1>System</h1>
      <div class="columns">
        <Section title="Updates">
          <ul class="card rows">
            <li class="lead">
              {updates.lines.map((line) => (
                <p key={line}>{line}</p>
              ))}
              <Command text={updates.command} />
            </li>
            {[...updates.machines].sort(byName).map((machine) => (
              <Row key={machine.name} {...machine} />
            ))}
          </ul>
        </Section>
        <Section title="Addons">
          {addons.length === 0 ? (
            <Empty>Waiting for the other machines…</Empty>
          ) : (
            <ul class="card rows">
              {worstFirst(addons).map(({ name, summary, state, lines, command }) => (
                <Row key={name} name={name} text={summary} state={state}>
                  {lines.map((line) => (
                    <p key={line}>{line}</p>
                  ))}
                  {command !== '' && <Command text={command} />}
                </Row>
              ))}
            </ul>
          )}
        </Section>
      </div>
    </>
  );
}
