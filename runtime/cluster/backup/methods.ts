/** The administration methods for backups with volumes. */
import type { BackupHeader, OpenBackup } from './backup-file.ts';
import type { Manifest, SavedVolume, SourceFacts } from './manifest.ts';
import type { FileAnswer, FileRequest, Repository, StoredBackup } from './repository.ts';
import type { PlanItem } from './restore-plan.ts';
import type { NamedRelease, SavedRelease } from './saved-release.ts';

type ChosenBackup = { backup: StoredBackup; manifest: Manifest };
export type RestoreChoices = { confirm: string; replace: boolean; withoutVolumes: boolean };
export type RestoredClaim = {
  state: 'restored' | 'awaitsPod';
  source?: SourceFacts;
  /** Full sentences for the operator. */
  notes?: readonly string[];
};
export interface ClaimStatus {
  readonly claim: string;
  readonly saved: { readonly id: string; readonly madeAt: string; readonly bytes: number } | null;
  /** Why backups do not save it, as a clause. */
  readonly leftOut?: string;
  /** When all data of the backup of `madeAt` had been read back. */
  readonly verified: { readonly at: string; readonly madeAt: string } | null;
}
/** `text` is progress for a person. The client answers a `request` with `backup.answer`. */
export type BackupEvent = { text?: string; id?: string; request?: FileRequest };
type ClaimChoices = { as: string; confirm: string; eraseFirst?: boolean } & Destination;
/** Where a claim gets its new volume. A missing field means: as before. */
export type Destination = { [Field in 'storageClass' | 'node' | 'disk']?: string | undefined };
/** A file's state and volumes are uploaded first. */
export type NamespaceSource =
  | { repository: Repository | 'addon'; id: string }
  | {
      file: Pick<BackupHeader, 'digest' | 'clusterName' | 'apiKeys' | 'madeAt'> & {
        operatorKeys?: OpenBackup['operatorKeys'];
        stateRoot: string;
        volumesRoot?: string;
        manifest: Manifest | null;
      };
    };
type Progress = { text: string };

/** The keys that open a backup file by default. */
export interface FileRecipients {
  readonly operators: readonly { readonly name: string; readonly key: string }[];
  /** From the enrolment secret. Only a site without a permanent operator has it. */
  readonly siteKey: string | null;
}

declare module '../../admin/methods.ts' {
  interface AdminMethods {
    'backup.open': {
      /** With a password, that seals the keys of the API instead of the enrolment secret. */
      params: { password?: string };
      /** `claims` counts the claims and loaded images. It is missing without a quorum. */
      result: {
        id: number;
        header: BackupHeader;
        claims?: number;
        recipients: FileRecipients;
        protocol?: number;
      };
    };
    'backup.volumes': { params: Empty; result: Manifest; event: BackupEvent };
    'backup.answer': { params: { id: string; answer: FileAnswer }; result: Empty };

    'backups.list': { params: Empty; result: readonly StoredBackup[] };
    'backups.show': { params: { id: string }; result: ChosenBackup };
    'backups.status': {
      params: Empty;
      result: { claims: readonly ClaimStatus[]; warnings: readonly string[] };
    };
    'backups.run': { params: Empty; result: { id: string; manifest: Manifest } };
    'backups.check': { params: Empty; result: Empty };
    'backups.delete': { params: { id: string }; result: Empty };
    /** The first lets a restored site write to its repository, the second lets it use outside volumes. */
    'backups.takeOver': { params: Empty; result: Empty };
    'volumes.takeOver': { params: Empty; result: { volumes: readonly string[] } };
    'backups.restoreClaim': {
      params: ClaimChoices & { id: string; claim: string };
      result: RestoredClaim;
      event: Progress;
    };
    'restore.claimFrom': {
      params: ClaimChoices & { id: string; claim: string; repository: Repository };
      result: RestoredClaim;
      event: Progress;
    };
    /** With a repository, it also chooses the backup. */
    'restore.claimFacts': {
      params: {
        claim: string;
        target: { namespace: string; name: string };
        id: string;
        repository?: Repository | 'addon';
      };
      result: { running: readonly SavedRelease[]; exists: boolean; saved?: ChosenBackup };
    };
    'restore.namespace': {
      params: Omit<RestoreChoices, 'replace'> & {
        namespace: string;
        source: NamespaceSource;
        withoutSecrets: boolean;
        withAccess: boolean;
        eraseFirst?: boolean;
        /** Whether it only answers, and changes nothing. */
        isPlan: boolean;
      };
      result: {
        id?: string;
        madeAt: string;
        plan: readonly PlanItem[];
        /** The folders of a file that must be uploaded. */
        folders: readonly string[];
        /** A clause on why it needs `confirm`; null if it does not. */
        unconfirmed: string | null;
        /** The answering node's. */
        protocol?: number;
        notes: readonly string[];
      };
      event: Progress;
    };
    /** Seals the keys for the Secrets of a backup file with a password. Null if the node has none. */
    'restore.secretKeys': {
      params: { apiKeys: string | null; from: string; password: string };
      result: { sealed: string | null };
    };
    /** Returns the `siteKey` of the cluster with this name, or null without its enrolment secret. */
    'restore.siteKey': { params: { from: string }; result: { siteKey: string | null } };
    'volumes.move': {
      params: Destination & { claim: string };
      result: { notes: readonly string[] };
      event: Progress;
    };

    'volumes.snapshot': {
      params: { claim: string; name?: string | undefined };
      /** The new claims, as `NAMESPACE/NAME`. */
      result: { snapshots: readonly string[]; notes: readonly string[] };
      event: Progress;
    };
    'volumes.revert': {
      params: { snapshot: string; confirm: string };
      result: { claims: readonly string[]; notes: readonly string[] };
      event: Progress;
    };

    /** These six also work on a blank machine. */
    'restore.siteFacts': {
      params: { repository?: Repository; id: string };
      result: { offered: NamedRelease | null; saved?: ChosenBackup };
    };
    'restore.keys': { params: { repository: Repository }; result: readonly string[] };
    'restore.list': { params: { repository: Repository }; result: readonly StoredBackup[] };
    'restore.site': {
      params: RestoreChoices & { repository: Repository; id: string };
      result: ChosenBackup;
    };
    'restore.openUpload': { params: { sizeBytes: number }; result: { root: string } };
    'restore.upload': { params: { root: string; request: FileRequest }; result: FileAnswer };
    /** Without `root`, it only checks whether the claim can be restored. */
    'restore.claim': {
      params: ClaimChoices & { volume: SavedVolume; root?: string; madeAt?: string };
      result: RestoredClaim | null;
      event: Progress;
    };
  }
}
