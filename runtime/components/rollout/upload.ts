/**
 * Receives the file of `trivet update install --all`, and offers it to the cluster. The other machines copy
 * it from this one. Its signature is checked here only to refuse early: each machine checks it again as root.
 */
import path from 'node:path';
import type { ValidParams } from '../../admin/methods.ts';
import { appendFile } from '../../base/host/async-files.ts';
import { statSync } from '../../base/host/files.ts';
import { compareVersions } from '../../base/version-order.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import type { ImageFacts } from '../../machine/updates/device.ts';
import { explainOtherKey } from '../../machine/updates/encryption.ts';
import { acceptedKeys, checkUpdateFile, readUpdateHead } from '../../machine/updates/open-update.ts';
import { factsIn, type SystemFacts } from '../nodes/system-facts.ts';
import { finishDownload, prepareDownload, unfinishedFile } from './download.ts';
import { isFor } from './next-turn.ts';
import { retryVersions } from './requests.ts';
import type { Offered, RolloutState } from './state.ts';
import { changeStored, readStored, unreadableState } from './stored-state.ts';

export interface UploadOptions {
  readonly client: ApiClient;
  readonly directory: string;
  readonly image: ImageFacts | null;
  /** Tells the other machines which file this one has. */
  readonly publish: () => Promise<void>;
}

/** All methods reject with sentences for the operator. */
export class Upload {
  readonly #options: UploadOptions;
  #open: { readonly offered: Offered; readonly retry: boolean; readonly keys: readonly string[] } | null =
    null;

  constructor(options: UploadOptions) {
    this.#options = options;
  }

  async begin({
    sha256,
    sizeBytes,
    head,
    retry,
  }: ValidParams<'update.begin'>): Promise<{ version: string; presentBytes: number }> {
    const { client, directory, image } = this.#options;
    if (image === null)
      throw new Error('This machine does not run a Trivet image: name another with --node.');
    const state = (await readStored(client))?.state;
    if (state === undefined) throw new Error(unreadableState);
    const keys = acceptedKeys(image, state.roots);
    const { manifest, fromVersion } = await readUpdateHead(Buffer.from(head, 'base64'), keys);
    const { name, architecture, target, version } = manifest;
    const file = { path: `files/${sha256}.${fromVersion === null ? 'update' : 'patch'}`, sizeBytes, sha256 };
    const offered = { name, architecture, target, version, file };
    const { items } = await client.list({ ...resources.nodes, namespace: '' });
    const systems = items.flatMap((node) => factsIn(node) ?? []);
    const objection =
      objectionOfMachines(offered, fromVersion, systems) ??
      objectionOfKeys(offered, manifest.encryptedFor, systems) ??
      objectionOfState(version, state, retry);
    if (objection !== null) throw new Error(objection);
    this.#open = { offered, retry, keys };
    return { version, presentBytes: await prepareDownload(directory, file) };
  }

  async piece({ sha256, offset, data }: ValidParams<'update.piece'>): Promise<Record<string, never>> {
    const { sizeBytes } = this.#require(sha256).offered.file;
    const file = unfinishedFile(this.#options.directory, sha256);
    const bytes = Buffer.from(data, 'base64');
    if (
      offset !== (statSync(file, { throwIfNoEntry: false })?.size ?? 0) ||
      offset + bytes.length > sizeBytes
    )
      throw new Error(interrupted);
    await appendFile(file, bytes);
    return {};
  }

  async offer({ sha256 }: ValidParams<'update.offer'>): Promise<Record<string, never>> {
    const { client, directory, publish } = this.#options;
    const { offered, retry, keys } = this.#require(sha256);
    if (!(await finishDownload(directory, offered.file.sha256))) throw new Error(interrupted);
    await checkUpdateFile(path.join(directory, offered.file.sha256), keys);
    await publish();
    if (retry) await retryVersions(client, offered);
    await changeStored(client, ({ state }) => {
      const skipped = state.skipped.filter(
        ({ kind, version }) => kind === 'absent' || version !== offered.version,
      );
      // The file of an earlier offer has just been deleted.
      const isReplaced = state.turn?.phase === 'install' && state.turn.file.sha256 !== offered.file.sha256;
      const turn = isReplaced ? null : state.turn;
      return {
        state: { ...state, offered, skipped, turn },
        text: `The cluster has received version ${offered.version}.`,
      };
    });
    return {};
  }

  #require(sha256: string) {
    if (this.#open?.offered.file.sha256 !== sha256) throw new Error(interrupted);
    return this.#open;
  }
}

const interrupted = 'The file has changed, or another transfer has interrupted this one: repeat the command.';

function objectionOfMachines(
  offered: Offered,
  fromVersion: string | null,
  all: readonly SystemFacts[],
): string | null {
  const { name, architecture, target, version } = offered;
  const versions = all.filter((system) => isFor(offered, system)).map((system) => system.version);
  if (versions.length === 0)
    return `It is for the image ${name} (${architecture}, ${target}), which no machine runs. Build it from the machines’ recipe.`;
  if (versions.every((one) => compareVersions(one, version) > 0))
    return `It has version ${version}, but the machines run a newer one: build it with a higher version.`;
  const other = versions.find((one) => one !== (fromVersion ?? one) && compareVersions(one, version) < 0);
  return other
    ? `It is a patch for version ${fromVersion}, but a machine runs ${other}: use the full update file.`
    : null;
}

function objectionOfKeys(
  offered: Offered,
  encryptedFor: string | undefined,
  all: readonly SystemFacts[],
): string | null {
  const due = all.filter((one) => isFor(offered, one) && compareVersions(one.version, offered.version) < 0);
  return due.map(({ keyFingerprint }) => explainOtherKey(encryptedFor, keyFingerprint)).find(Boolean) ?? null;
}

function objectionOfState(
  version: string,
  { paused, pin, failures }: RolloutState,
  retry: boolean,
): string | null {
  if (paused) return 'Updates are paused: first run trivet update resume.';
  if (compareVersions(version, pin ?? version) > 0)
    return `Version ${version} is above the pinned version ${pin}: first run trivet update unpin.`;
  const failure = retry ? undefined : failures.find((one) => one.version === version);
  return failure
    ? `Version ${version} failed on ${failure.node}. ${failure.reason} To try it again, add --retry.`
    : null;
}
