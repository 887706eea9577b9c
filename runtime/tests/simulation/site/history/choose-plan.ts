/**
 * Chooses from the seed which machines, parts and kinds of faults a history has. Each history leaves most
 * kinds out, because faults hide each other (swarm testing). Pure.
 */
import { pick, seededRandom } from '../../../../raft/testing/seeded-random.ts';
import { commonKinds, type OneOf, type Plan, siteFaults, updateFaults, type VersionKind } from './plan.ts';
import { type Subject, subjects } from './subjects.ts';

type DataPlan = Pick<Plan, 'layout' | 'strategy' | 'namesClass' | 'dataBytes' | 'undoData'>;

export function planHistory(seed: number): Plan {
  const random = seededRandom(Math.imul(seed, 0x9e3779b1));
  const oneOf: OneOf = (...choices) => pick(random, choices);
  const { base, focus } = oneOf(...subjects);
  // New choices come last, so that the seeds of `found-faults.long.test.ts` keep their plans.
  const general = planSite(base, random, oneOf);
  const site = { ...general, ...focus?.(oneOf, general) };
  return { ...planData(site, oneOf), ...site };
}

function planSite(subject: Subject['base'], random: () => number, oneOf: OneOf): Omit<Plan, keyof DataPlan> {
  const hasApplication = subject !== 'members';
  const machines = hasApplication ? oneOf(1, 1, 2, 3, 3, 3, 3, 3, 3, oneOf(4, 5)) : oneOf(2, 3, 3, 3, 4, 5);
  const claim = hasApplication ? oneOf(null, 'local', machines > 1 ? 'replicated' : 'local') : null;
  const anyKind = (): VersionKind => pick(random, Object.keys(commonKinds) as VersionKind[]);
  const versions = Array.from({ length: subject === 'updates' ? oneOf(1, 1, 1, 1, 2) : 0 }, () =>
    oneOf('good', machines > 2 ? 'fails on two machines' : anyKind(), anyKind(), anyKind()),
  );
  const kinds = subject === 'updates' ? [...siteFaults, ...updateFaults, ...updateFaults] : siteFaults;
  const faults = [...new Set([oneOf('powerCut', oneOf(...kinds)), oneOf(...kinds), oneOf(...kinds)])];
  const plan: Omit<Plan, 'hazard' | keyof DataPlan> = {
    machines,
    hasWitness: machines === 3 && random() < 0.25,
    hasApplication,
    claim,
    hasCronJob: hasApplication && (faults.includes('clockStep') || random() < 0.1),
    versions,
    delivery: oneOf('source', 'upload'),
    faults,
    faultCount: subject === 'updates' ? oneOf(0, 1, 2, 4) : oneOf(2, 4, 6),
    restartRisk: oneOf(0, 0.2, 0.5),
    heartbeatMilliseconds: hasApplication
      ? oneOf(oneOf(100, 250), 500, 500, 500, 500)
      : oneOf(100, 250, 500, 500),
    certificateHours: random() < (hasApplication ? 0.1 : 0.5) ? 0.02 : 720,
    hasShortLog: random() < 0.3,
    slowness: oneOf(1, 1, 1, 15),
    renames: claim !== null && random() < 0.3,
  };
  if (versions.length === 0 || random() < 0.6) return { ...plan, hazard: null };
  const hazard = oneOf('definition', 'slow start', 'bystander');
  const first = {
    definition: 'renames a field and blocks the page',
    'slow start': oneOf('never gets ready', 'never gets ready', 'good'),
    bystander: oneOf('good', versions[0]!),
  } as const;
  return { ...plan, hazard, versions: versions.with(0, first[hazard]) };
}

function planData({ claim, machines, undoData }: Partial<Plan>, oneOf: OneOf): DataPlan {
  return {
    layout: claim === null ? 'server' : oneOf('server', 'job', 'hook', 'start'),
    strategy: oneOf('Recreate', 'RollingUpdate', 'RollingUpdate'),
    namesClass: oneOf(true, claim !== (machines! >= 3 ? 'replicated' : 'local')),
    // With `undoData`, a release waits for room for ever.
    dataBytes: oneOf(50e6, 50e6, 50e6, 50e6, 2e9, undoData ? 2e9 : 6e9),
    undoData: false,
  };
}
