/**
 * Everything that exists only for a rolling update from Trivet 0.5.0, and for its rollback. That version
 * takes a member that omits these facts for a much older one. Other files import from here, so the compiler
 * finds each use when this file is emptied. `npm run check` fails once the version reaches `removedIn`. Pure.
 */

export const previousVersion = '0.5.0';
export const removedIn = '0.7.0';

/** The protocol of a status, a node in a status, or a fleet's report. The previous version sends none. */
export function protocolOf(sender: { readonly protocol?: number | undefined }): number {
  return sender.protocol ?? 1;
}

/** The protocol of a member's report. It is 0 for all versions that are too old to run beside this one. */
export function protocolOfReport(report: {
  readonly protocol?: number | undefined;
  readonly knowsKubeconfigs?: boolean | undefined;
}): number {
  return report.protocol ?? (report.knowsKubeconfigs ? 1 : 0);
}

/** The kernel images of 0.5.0 lack this text. That version starts a replacement without a restore. */
export const laterKernelMark = 'TRIVET_PROTOCOL="';

// The cluster

/** The own key without which 0.5.0 puts the operator's key into kubeconfigs. */
export const previousVersionMark = 'kubeconfig-keys';

/** Without these fields of a report, a leader of 0.5.0 removes that mark. */
export const reportForPreviousVersion = { knowsKubeconfigs: true } as const;

/** Without this field of the leader's status, 0.5.0 publishes the update source's password in its Node. */
export const statusForPreviousVersion = { hasMembersBefore040: false } as const;

/** The commands of 0.5.0 fail on an answer to `team` without this field. */
export const teamForPreviousVersion = { outdated: [] } as const;

/** Without this field, a leader of 0.5.0 may decline to record a kubeconfig that has a key of its own. */
export const recordingForPreviousVersion = { isSigned: true } as const;

/** Trivet's version on a node of a status, for people. Null if the leader does not know it. */
export function trivetOf(node: { readonly trivet?: string; readonly protocol?: number }): string | null {
  if (node.protocol === undefined) return null;
  return node.trivet ?? (node.protocol === 0 ? `before ${previousVersion}` : previousVersion);
}

/**
 * The own key, the file and the field of the leader's answer that choose a cluster's defaults in 0.5.0. The
 * number is 0 in a cluster that has `firstEditionDefaults`, until a migration has made them settings.
 */
export const editionName = 'edition';
export const lastEdition = 1;
export const firstEditionDefaults = { localCopy: 'voters', blockedForPods: [] } as const;

export function parseEdition(stored: string | Uint8Array | null | undefined): number {
  const text = stored instanceof Uint8Array ? new TextDecoder().decode(stored) : (stored ?? '');
  return /^\d{1,6}$/.test(text) ? Number(text) : 0;
}

// Kubernetes

interface Template {
  readonly metadata?: { readonly creationTimestamp?: unknown };
}
interface TemplateHolder {
  readonly template?: Template;
  readonly spec?: {
    readonly template?: Template;
    readonly jobTemplate?: Template;
    readonly volumes?: readonly { readonly ephemeral?: { readonly volumeClaimTemplate?: Template } }[];
  };
}

/**
 * Whether a built-in object has a template with `creationTimestamp: null`, as Kubernetes 1.32 stored it.
 * Until the migration `template-form` has run, an update must not take the loss of this field for a change.
 */
export function hasTemplateTimestamp(object: object): boolean {
  const { template, spec } = object as TemplateHolder;
  const ofClaims = spec?.volumes?.map(({ ephemeral }) => ephemeral?.volumeClaimTemplate) ?? [];
  return [template, spec?.template, spec?.jobTemplate, ...ofClaims].some(
    (one) => one?.metadata?.creationTimestamp === null,
  );
}

/** A directory in each pod's directory. The previous version exempts a pod without it from several checks. */
export const admittedMarkName = 'admitted';

/**
 * Until this feature is on, the previous version elects the leaders of controllers by their Lease objects
 * alone. So this version switches it on at once, and is no candidate before.
 */
export const electionFeature = 'leader-leases';

/**
 * A Compose service with up to this many published ports lists each of them, because a node with the previous
 * release forwards only the first port of a range. It has refused services with more ports.
 */
export const maxListedPorts = 4_000;

// Components and fleets

/**
 * A leader with the previous version can apply new manifests, and ends a single writer first only with this
 * strategy. So the manifests name what this version's controllers do anyway.
 */
export const strategyForPreviousVersion = { type: 'Recreate' } as const;

/**
 * Stands for a generated value in a list. It is part of the hashes of Jobs and of checksums, so another text
 * restarts pods and repeats Jobs that must run once, whenever the two versions render the same files.
 */
export const generatedText = 'by Trivet 0.4 or later';

/** On a new IngressClass. Without it, the previous version serves all routes without their protections. */
export const noExemptRoutes = { 'trivet/served-before': '' };

/**
 * In a fleet, the previous version takes a machine, a key state or a report's preface without these fields
 * for a much older one. Its machines count their own `protocol`, which is not that of `protocol.ts`.
 */
export const fleetMarks = {
  machine: { protocol: 3 },
  keys: { isSupported: true },
  preface: { knowsPeople: true },
} as const;

/** The protocol of a fleet's site; 0 if it is too old. A machine without `disk` has not answered. */
export function protocolOfSite(report: {
  readonly protocol?: number | undefined;
  readonly machines: readonly { readonly disk: object | null; readonly protocol?: number | undefined }[];
}): number {
  const isOlder = report.machines.some((one) => one.disk && one.protocol !== fleetMarks.machine.protocol);
  return report.protocol === undefined && isOlder ? 0 : protocolOf(report);
}

/** Without these, the previous version refuses to replace or copy volumes while the node is a member. */
export const volumeMarks = {
  annotations: { 'trivet/replaces-volumes': 'true', 'trivet/copies-claims': 'true' },
  ping: { replacesVolumes: true, copiesClaims: true },
} as const;

/** A node with the previous version copies claims only through a repository, and has no fingerprints. */
export function hasDirectCopies(node: { readonly protocol?: number | undefined }): boolean {
  return protocolOf(node) >= 2;
}

/** Such a node names no keys for a backup file, and restores a namespace with its withdrawn rights. */
export function hasPreviousBackups(answer: { readonly protocol?: number | undefined }): boolean {
  return protocolOf(answer) < 2;
}

// Updates

/** A leader with the previous version sends no file and no return to a machine without this fact. */
export const previousSystemFacts = { canReturn: true } as const;

/**
 * A machine with the previous version copies an update only from a Node whose fact `holds` names it. So a
 * machine names the copy of its running slot there while a turn asks for it.
 */
export function heldFile(askedCopy: string | null, download: string | null): string | null {
  return askedCopy ?? download;
}

/**
 * The status of the previous version looks like that of the releases before it, which cannot take this
 * version's updates. Only the previous version answers this request, which changes nothing.
 */
export const previousVersionMethod = 'update.contacts';
