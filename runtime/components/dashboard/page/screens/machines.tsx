/** The machines with their roles and load. */
import type { Load, MachineView } from '../../views.ts';
import { bytes, count, duration, facts, units, worstFirst } from '../format.ts';
import { Meter, Row, type ScreenProps } from '../parts/blocks.tsx';

const roles = {
  leader: ['Leader', 'coordinates changes'],
  voter: ['Voter', 'stores the cluster’s data'],
  standby: ['Standby', 'can replace a voter'],
  spare: ['Spare', 'only runs applications'],
} as const;

export function Machines({ site: { machines, applications } }: ScreenProps) {
  return (
    <>
      <h1>Machines</h1>
      <ul class="columns cards">
        {worstFirst(machines ?? []).map(({ name, state, role, address, version, failureDomain, load }) => {
          const own = applications.filter(({ nodes }) => nodes.includes(name));
          const details = {
            Address: address,
            Version: version,
            'Failure domain': failureDomain,
            'Up for': load && duration(load.uptimeSeconds),
            Temperature: typeof load?.celsius === 'number' && units.celsius(load.celsius),
            Runs: own.length > 0 && (
              <a href={`#applications?${new URLSearchParams({ find: name })}`}>
                {count(own.length, 'application')}
              </a>
            ),
          };
          return (
            <Row key={name} name={name} text={facts(...roles[role])} state={state}>
              {load && <Meters load={load} hasSizes />}
              <dl>
                {Object.entries(details).map(
                  ([term, value]) =>
                    value && (
                      <div key={term}>
                        <dt>{term}</dt>
                        <dd>{value}</dd>
                      </div>
                    ),
                )}
              </dl>
            </Row>
          );
        })}
      </ul>
    </>
  );
}

export function MachineRow({ machine: { name, role, address, state, load } }: { machine: MachineView }) {
  const heat = typeof load?.celsius === 'number' && units.celsius(load.celsius);
  return (
    <Row name={name} text={facts(roles[role][0], address, heat)} state={state}>
      {load && <Meters load={load} />}
    </Row>
  );
}

function Meters({ load, hasSizes }: { load: Load; hasSizes?: boolean }) {
  const of = (size: string) => (hasSizes ? `of ${size}` : '');
  return (
    <div class="meters">
      <Meter name="CPU" share={load.processor} text={of(count(load.cores, 'core'))} />
      <Meter
        name="Memory"
        share={load.usedMemoryBytes / load.memoryBytes}
        text={of(bytes(load.memoryBytes))}
      />
      <Meter name="Disk" share={load.usedDiskBytes / load.diskBytes} text={of(bytes(load.diskBytes))} />
    </div>
  );
}
