/**
 * The subjects of histories. A fault that needs a rare situation stays hidden among random plans, so some
 * subjects narrow the general plan to one situation. Pure.
 */
import type { OneOf, Plan, VersionKind } from './plan.ts';

export interface Subject {
  /** The parts of the general plan: only members, also an application, or also its updates. */
  readonly base: 'members' | 'application' | 'updates';
  readonly focus?: (oneOf: OneOf, general: Pick<Plan, 'faults' | 'machines'>) => Partial<Plan>;
}

/** These cost the least processor time. */
const quiet = { heartbeatMilliseconds: 500, certificateHours: 720, hasCronJob: false, hazard: null } as const;

/** Machines leave, and some return although they were removed. */
const removals: Subject = {
  base: 'members',
  focus: (oneOf, { faults, machines }) => ({
    machines: Math.max(3, machines),
    faults: ['replacement', machines > 3 ? 'removal' : 'replacement', oneOf(...faults)],
    faultCount: 4,
  }),
};

/** A replicated volume loses its writer. */
const failovers: Subject = {
  base: 'application',
  focus: (oneOf, { faults }) => ({
    ...quiet,
    ...oneOf({ machines: 3 }, { machines: 3 }, { machines: 4, hasWitness: false }),
    claim: 'replicated',
    faults: ['lostAgent', 'lostAgent', oneOf('lostAgent', 'removal', 'rolloutRestart', faults[0]!)],
    faultCount: 2,
  }),
};

/** The first machine must leave a bad version while another one is off. */
const returns: Subject = {
  base: 'updates',
  focus: (oneOf) => ({
    ...quiet,
    machines: 3,
    claim: null,
    renames: false,
    versions: [oneOf('crashes the application', 'never gets ready')],
    faultCount: 0,
    restartRisk: 0,
    hazard: 'lost neighbour',
  }),
};

/** Two to four releases follow each other, and most are bad. One machine shows most of their faults. */
function chain(layouts: readonly Plan['layout'][]): Subject {
  return {
    base: 'updates',
    focus: (oneOf) => {
      const machines = oneOf(1, 1, 1, 1, 1, 1, 1, 3);
      const layout = oneOf(...layouts);
      const migration = (): VersionKind =>
        oneOf(
          'migrates and crashes',
          'migrates and never serves',
          'migrates halfway',
          'migrates and fills the disk',
        );
      const crash = (): VersionKind => oneOf('crashes the application', 'crashes at its start');
      const any = (): VersionKind => oneOf(oneOf('good', 'migrates the data'), migration(), crash());
      // Only a successor without a migration of its own shows whether the site remembers the first one.
      const second = () =>
        layout === 'server' ? oneOf(crash(), crash(), crash(), any()) : oneOf(crash(), any());
      const more = Array.from({ length: machines > 1 ? 0 : oneOf(0, 0, 1, 2) }, any);
      return {
        ...quiet,
        machines,
        hasWitness: false,
        claim: machines > 1 ? 'replicated' : 'local',
        layout,
        undoData: oneOf(false, false, false, true),
        versions: [oneOf(migration(), migration(), migration(), any()), second(), ...more],
        faults: [
          oneOf('powerCut', 'crash'),
          oneOf('powerCut', 'rollback', 'dataRollback', 'rolloutRestart', 'withdrawal'),
        ],
        faultCount: oneOf(0, 0, 2, 4),
        restartRisk: oneOf(0, 0, 0.2),
      };
    },
  };
}

const chainOnClaim = chain(['job', 'hook', 'start']);
const chainOnServer = chain(['server']);

/** Each is equally likely. The order keeps the subjects of the seeds in `found-faults.long.test.ts`. */
export const subjects: readonly Subject[] = [
  removals,
  chainOnClaim,
  chainOnClaim,
  { base: 'members' },
  chainOnServer,
  chainOnServer,
  { base: 'application' },
  failovers,
  { base: 'updates' },
  returns,
  { base: 'updates' },
  { base: 'updates' },
];
