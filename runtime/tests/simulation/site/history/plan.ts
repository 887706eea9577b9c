/** Describes the machines, parts and kinds of faults that a history has. Pure. */

export const siteFaults = [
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
export const updateFaults = ['lostUplink', 'pause', 'pin', 'withdrawal', 'rollback'] as const;
/** These come only with the subjects that make them matter. */
type RareFault = 'removal' | 'lostAgent' | 'rolloutRestart' | 'dataRollback';
export type FaultKind = (typeof siteFaults | typeof updateFaults)[number] | RareFault;

export const commonKinds = {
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
