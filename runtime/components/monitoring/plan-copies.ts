/** Decides which copies of the history exist, and which one answers queries. Pure. */

import { hash } from 'node:crypto';
import type { Typed } from '../../kubernetes/api/objects/object-bytes.ts';
import { roundUpToWhole } from '../../kubernetes/api/quantities.ts';
import type { Node } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { removalOf, type Write } from '../../kubernetes/client/writes.ts';
import { plentifulDiskBytes } from '../../kubernetes/node/images/plentiful-disk.ts';
import { type Copy, retentionOf } from './copies.ts';
import { copyNames, namespace, nodeLabel, noImage, type Settings } from './names.ts';
import { claimOf, deploymentOf } from './objects/copy-objects.ts';
import { proxyConfig } from './objects/programs.ts';
import type { Sender } from './objects/remote-write.ts';
import { scrapeConfig } from './objects/scrape-config.ts';
import { accessObjects, applying, configMapOf, serviceOf } from './objects/shared-objects.ts';

export interface Observed {
  readonly settings: Settings;
  readonly clusterName: string;
  readonly nodes: readonly Typed<Node>[];
  /** The names of the cluster's members. Null while they are unknown. */
  readonly members: readonly string[] | null;
  readonly copies: readonly Copy[];
  /** The copy to which the Service leads now. */
  readonly serving: string | undefined;
  readonly sender: Sender | null;
  /** The UID of the Secret with the key. */
  readonly keyId: string;
  readonly nowMilliseconds: number;
}

const sameStartMilliseconds = 30_000;

export function planCopies(observed: Observed): readonly Write[] {
  const { settings, clusterName, copies, sender, keyId } = observed;
  const files = {
    'scrape.json': JSON.stringify(scrapeConfig(settings, clusterName)),
    'proxy.json': JSON.stringify(proxyConfig),
    ...sender?.files,
  };
  const revision = hash('sha256', JSON.stringify([files, keyId, sender?.revision])).slice(0, 16);
  const { kept, added } = chooseCopies(observed);
  const deployments = kept.map((copy) =>
    deploymentOf({
      name: copy.name,
      settings: { ...settings, retentionDays: retentionOf(copy, settings) },
      minFreeBytes: minFreeBytes(observed.nodes, copy),
      sender,
      revision,
    }),
  );
  const claims = resources.persistentVolumeClaims;
  return [
    ...[serviceOf(chooseServing(kept, observed)), ...accessObjects, configMapOf(files), ...deployments].map(
      applying,
    ),
    ...added.map((name): Write => ({ kind: 'create', of: claims, object: claimOf(name, settings) })),
    ...copies.filter((copy) => !kept.includes(copy)).flatMap((copy) => removeCopy(observed, copy)),
  ];
}

function removeCopy(observed: Observed, { name, claim, node }: Copy): readonly Write[] {
  // A volume waits until its node has deleted the files, which a removed machine never does.
  const release: Write = {
    kind: 'patch',
    ref: refIn(resources.persistentVolumes, { name: claim.spec?.volumeName ?? '' }),
    patch: { kind: 'merge', body: { metadata: { finalizers: null } } },
  };
  return [
    { kind: 'remove', ref: refIn(resources.deployments, { namespace, name }) },
    ...(node !== null && isRemoved(observed, node) ? [release] : []),
    removalOf(resources.persistentVolumeClaims, claim),
  ];
}

function isRemoved({ members, nodes }: Observed, name: string): boolean {
  return members !== null && !members.includes(name) && !nodes.some(({ metadata }) => metadata.name === name);
}

/** A copy with a history stays as long as its machine is a member, however long that machine is off. */
function chooseCopies(observed: Observed) {
  const { copies, nodes } = observed;
  const live = oldestFirst(copies).filter(
    ({ claim }) => !claim.metadata.deletionTimestamp && claim.status?.phase !== 'Lost',
  );
  // The informer may not show the volume of a bound claim yet.
  if (live.some(({ claim, node }) => node === null && claim.spec?.volumeName))
    return { kept: live, added: [] };
  // A new copy can get the node of the other one while that one's pod is being replaced.
  const placed = live.filter(
    ({ node }, index) =>
      node !== null && !isRemoved(observed, node) && live.findIndex((one) => one.node === node) === index,
  );
  const free = nodes.filter(
    (one) => canHoldCopy(one) && !placed.some(({ node }) => node === one.metadata.name),
  );
  const waiting = live.filter(({ node }) => node === null).slice(0, free.length);
  const unused = copyNames.filter((name) => !copies.some((copy) => copy.name === name));
  return { kept: [...placed, ...waiting], added: unused.slice(0, free.length - waiting.length) };
}

function canHoldCopy({ metadata, spec }: Typed<Node>): boolean {
  const isTainted = spec?.taints?.some(({ effect }) => effect !== 'PreferNoSchedule');
  return (metadata.labels?.[nodeLabel] ?? noImage) !== noImage && !isTainted;
}

/**
 * The Service prefers the history that reaches back further. Among equal ones it stays, because a copy that
 * returns has a gap.
 */
function chooseServing(copies: readonly Copy[], { serving, settings, nowMilliseconds }: Observed): string {
  const startOf = (copy: Copy): number =>
    Math.max(created(copy), nowMilliseconds - settings.retentionDays * 86_400_000);
  const ready = oldestFirst(copies).filter(({ isReady }) => isReady);
  const [oldest, current] = [ready[0], ready.find(({ name }) => name === serving)];
  if (oldest === undefined) return serving ?? copyNames[0];
  if (current === undefined || startOf(current) - startOf(oldest) > sameStartMilliseconds) return oldest.name;
  return current.name;
}

function created({ claim }: Copy): number {
  return Date.parse(String(claim.metadata.creationTimestamp));
}

function oldestFirst(copies: readonly Copy[]): readonly Copy[] {
  return copies.toSorted((a, b) => created(a) - created(b));
}

/** A fifth more than the free space at which the node evicts pods, so that the history never causes that. */
function minFreeBytes(nodes: Observed['nodes'], copy: Copy): number {
  const node = nodes.find(({ metadata }) => metadata.name === copy.node) ?? nodes.find(canHoldCopy);
  const diskBytes = Number(roundUpToWhole(node?.status?.capacity?.['ephemeral-storage'] ?? '0'));
  return Math.max(1, Math.ceil((1.2 * Math.min(diskBytes / 10, plentifulDiskBytes)) / 1e7)) * 1e7;
}
