/**
 * Chooses from the seed which machines, parts and kinds of faults a history has. Each history leaves most
 * kinds out, because faults hide each other (swarm testing). Pure.
 */
import { pick, seededRandom } from '../../../../raft/testing/seeded-random.ts';
import { type Subject, subjects } from './subjects.ts';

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
/** These come only with the subjects that make them matter. */
type RareFault = 'removal' | 'lostAgent' | 'rolloutRestart' | 'dataRollback';
export type FaultKind = (typeof siteFaults | typeof updateFaults)[number] | RareFault;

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
/** The database of these versions never serves. If no version changes the database, the web servers crash. */
const databaseKinds = {
  'crashes at its start': false,
  'migrates and never serves': false,
  'migrates halfway': false,
  'migrates and fills the disk': false,
} as const;
/** The kinds of versions, and whether each is good. The last two come with a hazard. */
export const versionKinds = {
  ...commonKinds,
  ...databaseKinds,
  'never gets ready': false,
  'renames a field and blocks the page': false,
} as const;
export type VersionKind = keyof typeof versionKinds;

export const isMigrating = (kind: VersionKind): boolean => kind.startsWith('migrates');

export function breaksDatabase({ layout }: Plan, kind: VersionKind): boolean {
  return layout !== 'server' && kind in databaseKinds;
}

export function breaksWeb({ layout }: Plan, kind: VersionKind): boolean {
  return kind in databaseKinds ? layout === 'server' : kind.includes('crashes');
}

/**
 * How the data gets a new schema.
 * - `server`: the database keeps its image, and a Job migrates through the network, as with PostgreSQL.
 * - `job`, `hook`: each version has its own database program, and a Job or a hook mounts its claim.
 * - `start`: that program converts the data when it starts.
 */
export type Layout = 'server' | 'job' | 'hook' | 'start';

/**
 * A trait of the site that can mislead a trial or its undo.
 * - `definition`: the manifests have a custom object, which an undo cannot apply after its field was renamed.
 * - `slow start`: the web servers of all versions need minutes to become ready, and have no startup probe.
 * - `bystander`: a Deployment from kubectl stops answering during the first trial of each version.
 * - `lost neighbour`: another machine loses power soon after the first one has restarted with a version.
 */
export type Hazard = 'definition' | 'slow start' | 'bystander' | 'lost neighbour';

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
  readonly layout: Layout;
  /** That of the database's Deployment. */
  readonly strategy: 'Recreate' | 'RollingUpdate';
  /** If not, the site must choose the class `claim` by itself. */
  readonly namesClass: boolean;
  /** The size of the database. A disk has no room for a copy of the largest. */
  readonly dataBytes: number;
  /** Whether all versions have this rule. */
  readonly undoData: boolean;
}

export type OneOf = <const Choice>(...choices: Choice[]) => Choice;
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

export function describePlan({
  machines,
  hasWitness,
  hasApplication,
  claim,
  certificateHours,
  hazard,
  layout,
  namesClass,
  dataBytes,
  undoData,
}: Plan): string {
  return [
    `machines: ${machines}${hasWitness ? ', the last is a witness' : ''}`,
    hasApplication ? `claim: ${claim ?? 'none'}` : 'no application',
    ...(claim === null ? [] : [`${dataBytes / 1e6} MB${namesClass ? '' : ' without a class'}`]),
    ...(hasApplication ? [`layout: ${layout}${undoData ? ', with undoData' : ''}`] : []),
    `certificates last ${certificateHours} h`,
    ...(hazard === null ? [] : [`hazard: ${hazard}`]),
  ].join('; ');
}
