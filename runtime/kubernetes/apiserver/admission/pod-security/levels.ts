/** Reads the security levels from the labels of a namespace. (k8s.io/pod-security-admission/api) Pure. */

export type Level = 'privileged' | 'baseline' | 'restricted';

export interface LevelVersion {
  readonly level: Level;
  /** The minor version of Kubernetes whose checks apply; Infinity for the latest. */
  readonly version: number;
}

export const modes = ['enforce', 'audit', 'warn'] as const;
export type Mode = (typeof modes)[number];

export interface Policy {
  readonly of: Readonly<Record<Mode, LevelVersion>>;
  /** Labels with invalid values. */
  readonly errors: readonly LabelError[];
}

export interface LabelError {
  readonly label: string;
  readonly value: string;
  readonly why: string;
}

const prefix = 'pod-security.kubernetes.io/';
export const enforceLabel = `${prefix}enforce`;
const levels: readonly Level[] = ['privileged', 'baseline', 'restricted'];
const latest = Number.POSITIVE_INFINITY;

export function policyOf(labels: Readonly<Record<string, string>>): Policy {
  const errors: LabelError[] = [];
  const read = (mode: Mode): LevelVersion => readMode(labels, mode, errors);
  const enforce = read('enforce');
  const audit = read('audit');
  const warned = read('warn');
  // Without a `warn` label, warn at the enforced level: a client that creates a workload then learns at once
  // if the workload's pods will be refused.
  const isSilent = labels[`${prefix}warn`] === undefined && enforce.level !== 'privileged';
  const version = labels[`${prefix}warn-version`] === undefined ? enforce.version : warned.version;
  const warn = isSilent ? { level: enforce.level, version } : warned;
  return { of: { enforce, audit, warn }, errors };
}

/** Returns the labels that set these levels. */
export function labelsFor(chosen: { readonly [Each in Mode]?: Level | undefined }): Record<string, string> {
  return Object.fromEntries(modes.flatMap((mode) => (chosen[mode] ? [[prefix + mode, chosen[mode]]] : [])));
}

function readMode(labels: Readonly<Record<string, string>>, mode: Mode, errors: LabelError[]): LevelVersion {
  const [label, versionLabel] = [`${prefix}${mode}`, `${prefix}${mode}-version`];
  const [level, version] = [labels[label], labels[versionLabel]];
  const known = levels.find((one) => one === level);
  if (level !== undefined && known === undefined) {
    errors.push({ label, value: level, why: 'must be one of privileged, baseline, restricted' });
  }
  const minor = version === undefined || version === 'latest' ? latest : readVersion(version);
  if (minor === null) {
    const why = 'must be "latest" or "v1.x"';
    errors.push({ label: versionLabel, value: version as string, why });
  }
  // An invalid `enforce` label counts as `restricted`, the safe choice. An invalid `audit` or `warn` label
  // counts as `privileged`, which reports nothing.
  const fallback = mode === 'enforce' && level !== undefined ? 'restricted' : 'privileged';
  return { level: known ?? fallback, version: minor ?? latest };
}

function readVersion(text: string): number | null {
  const minor = /^v1\.(0|[1-9][0-9]{0,8})$/.exec(text)?.[1];
  return minor === undefined ? null : Number(minor);
}

/** Returns a text such as `restricted:latest` or `baseline:v1.24`. */
export function formatLevel({ level, version }: LevelVersion): string {
  return `${level}:${version === latest ? 'latest' : `v1.${version}`}`;
}

export function isSameLevel(a: LevelVersion, b: LevelVersion): boolean {
  return a.level === b.level && (a.version === b.version || a.level === 'privileged');
}

/**
 * Whether `next` allows all pods that `old` allows. This is true if `next` is `privileged`, or if both have
 * the same version and `next` has the same or a lower level.
 */
export function isNoStricter(next: LevelVersion, old: LevelVersion): boolean {
  return (
    next.level === 'privileged' ||
    (next.version === old.version && levels.indexOf(next.level) <= levels.indexOf(old.level))
  );
}
