/**
 * Chooses from the seed which machines, parts and kinds of faults a history has. Each history leaves most
 * kinds out, because faults hide each other (swarm testing). Pure.
 */
import { pick, seededRandom } from '../../../../raft/testing/seeded-random.ts';

const siteFaults = [
  'powerCut',
  'blackout',
  'nights',
  'crash',
  'isolation',
  'brokenLink',
  'clockStep',
  'fullDisk',
  'replacement',
  'recovery',
  'growth',
] as const;
const updateFaults = ['lostUplink', 'pause', 'pin', 'withdrawal', 'rollback'] as const;
export type FaultKind = (typeof siteFaults | typeof updateFaults)[number];

const commonKinds = {
  good: true,
  'starts slowly': true,
  'migrates the data': true,
  'crashes the application': false,
  'migrates and crashes': false,
  'fails on two machines': false,
  panics: false,
  'has no agent': false,
  'breaks the network': false,
} as const;
/** The kinds of versions, and whether each is good. Those outside of `commonKinds` come with a hazard. */
export const versionKinds = {
  ...commonKinds,
  'never gets ready': false,
  'renames a field and blocks the page': false,
} as const;
export type VersionKind = keyof typeof versionKinds;

/**
 * A trait of the site that can mislead a trial or its undo.
 * - `definition`: the manifests have a custom object, which an undo cannot apply after its field was renamed.
 * - `slow start`: the web servers of all versions need minutes to become ready, and have no startup probe.
 * - `bystander`: a Deployment from kubectl stops answering during the first trial of each version.
 */
export type Hazard = 'definition' | 'slow start' | 'bystander';

export interface Plan {
  readonly machines: number;
  /** Whether the last machine is a witness. */
  readonly hasWitness: boolean;
  /** Without an application, the machines do not serve the Kubernetes API. */
  readonly hasApplication: boolean;
  /** The StorageClass of the application's database; null without a database. */
  readonly claim: 'local' | 'replicated' | null;
  readonly hasCronJob: boolean;
  /** The versions after the first. */
  readonly versions: readonly VersionKind[];
  readonly delivery: 'source' | 'upload';
  readonly faults: readonly FaultKind[];
  /** The number of faults at random moments. */
  readonly faultCount: number;
  /** The chance that a machine loses power around its restart for an update. */
  readonly restartRisk: number;
  readonly heartbeatMilliseconds: number;
  /** A short lifetime lets a few minutes stand for weeks. */
  readonly certificateHours: number;
  /** A short log makes returning machines need snapshots. */
  readonly hasShortLog: boolean;
  /** Multiplies the delays of disks and links, which makes races last longer. */
  readonly slowness: number;
  /** Whether each version gives the database's Deployment another name. */
  readonly renames: boolean;
  readonly hazard: Hazard | null;
}

export function planHistory(seed: number): Plan {
  const random = seededRandom(Math.imul(seed, 0x9e3779b1));
  const oneOf = <const Choice>(...choices: Choice[]): Choice => pick(random, choices);
  const subject = oneOf('members', 'members', 'members', 'application', 'updates', 'updates');
  const hasApplication = subject !== 'members';
  const machines = hasApplication ? oneOf(1, 1, 2, 3, 3, 3, 3, 3, 3, oneOf(4, 5)) : oneOf(2, 3, 3, 3, 4, 5);
  const claim = hasApplication ? oneOf(null, 'local', machines > 1 ? 'replicated' : 'local') : null;
  const anyKind = (): VersionKind => pick(random, Object.keys(commonKinds) as VersionKind[]);
  const versions = Array.from({ length: subject === 'updates' ? oneOf(1, 1, 1, 1, 2) : 0 }, () =>
    oneOf('good', machines > 2 ? 'fails on two machines' : anyKind(), anyKind(), anyKind()),
  );
  const kinds = subject === 'updates' ? [...siteFaults, ...updateFaults, ...updateFaults] : siteFaults;
  const faults = [...new Set([oneOf('powerCut', oneOf(...kinds)), oneOf(...kinds), oneOf(...kinds)])];
  const plan: Omit<Plan, 'hazard'> = {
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
  // New choices come last, so that the seeds of `found-faults.long.test.ts` keep their plans.
  if (versions.length === 0 || random() < 0.6) return { ...plan, hazard: null };
  const hazard = oneOf('definition', 'slow start', 'bystander');
  const first = {
    definition: 'renames a field and blocks the page',
    'slow start': oneOf('never gets ready', 'never gets ready', 'good'),
    bystander: oneOf('good', versions[0]!),
  } as const;
  return { ...plan, hazard, versions: versions.with(0, first[hazard]) };
}

export function describePlan({
  machines,
  hasWitness,
  hasApplication,
  claim,
  certificateHours,
  hazard,
}: Plan): string {
  return [
    `machines: ${machines}${hasWitness ? ', the last is a witness' : ''}`,
    hasApplication ? `claim: ${claim ?? 'none'}` : 'no application',
    `certificates last ${certificateHours} h`,
    ...(hazard === null ? [] : [`hazard: ${hazard}`]),
  ].join('; ');
}
