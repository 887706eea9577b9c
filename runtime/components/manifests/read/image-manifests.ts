/**
 * Lets every node read the manifests and the configured sources of the newest image. The controllers may run
 * on a machine that has a different image. So a machine with the newest image stores a copy in the cluster.
 */

import { gzipSync } from 'node:zlib';
import * as z from 'zod';
import { existsSync, statSync } from '../../../base/host/files.ts';
import type { Log } from '../../../base/logging/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import { defineRecord } from '../../../base/records/record.ts';
import { retry } from '../../../base/repeat.ts';
import { type ManifestSource, sourcesSchema } from '../../../config/manifests-schema.ts';
import type { ApiObject, Typed } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Node } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { isWitnessNode } from '../../../kubernetes/api/witness-node.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import type { Term } from '../../component.ts';
import { factsIn, type SystemFacts } from '../../nodes/system-facts.ts';
import { imageInventory, inventoryRef } from '../apply/inventory.ts';
import { trialStateIn } from '../state/stored-trial.ts';
import { trialRef } from '../state/verdicts.ts';
import { chooseList } from './choose-list.ts';
import { limits } from './fetch/limits.ts';
import { type ManifestList, objectsIn, readListText, recipeOrigin } from './manifest-list.ts';
import { openStoredList } from './stored-list.ts';

export interface OwnManifests {
  /** The file with the image's manifests. It may be missing. */
  readonly file: string;
  /** The sources in this machine's configuration. */
  readonly sources: readonly ManifestSource[];
  /** Whether this machine runs an image of Trivet. */
  readonly isImage: boolean;
  /**
   * The hash of the manifests and sources, which this machine publishes on its Node; null if there is none.
   */
  readonly hash: string | null;
}

export interface ImageManifests {
  /** Null if no image has manifests. */
  readonly list: ManifestList | null;
  readonly sources: readonly ManifestSource[];
}

const aboutSchema = z.object({ hash: z.string(), sources: sourcesSchema });

export const imageListRecord = defineRecord({
  title: 'the hash of an image’s manifests',
  place: { annotation: `Secret ${imageInventory} trivet/manifests` },
  version: 1,
  schema: aboutSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

/**
 * A new list is offered under this name. It replaces the copy named `imageInventory` only when it has passed.
 */
const offeredName = `${imageInventory}.offered`;
/** A new version passes its trials soon after a start. The pause is short for this number of looks. */
const eagerLooks = 120;
const firstPauseMilliseconds = 5_000;
const maxPauseMilliseconds = 120_000;

/**
 * Returns a function that takes the cluster's Nodes, and finds the manifests that must be applied. If those
 * manifests are in another machine's image, the function resolves with null until that machine has stored a
 * copy.
 */
export function imageManifestsReader(
  client: ApiClient,
  own: OwnManifests,
  log: Log,
): (nodes: readonly ApiObject[]) => Promise<ImageManifests | null> {
  let known: {
    readonly hash: string;
    readonly objects: readonly ApiObject[];
    readonly sources: readonly ManifestSource[];
  } | null = null;
  // The nodes of `trivet up` run no image, but all have the manifests of the same recipe.
  let recipe: { readonly changedAt: number; readonly list: ManifestList } | null = null;
  const ofRecipe = (): ManifestList | null => {
    if (own.isImage || !existsSync(own.file)) return null;
    const changedAt = statSync(own.file).ctimeMs;
    if (recipe?.changedAt !== changedAt)
      recipe = { changedAt, list: { origin: recipeOrigin(own.file), objects: readOrReport(own.file, log) } };
    return recipe.list;
  };
  return async (nodes) => {
    const { name, version, manifests: hash } = chooseList(factsOf(nodes)) ?? {};
    if (hash === undefined) return { list: ofRecipe(), sources: own.isImage ? [] : own.sources };
    if (known?.hash !== hash && hash === own.hash)
      known = { hash, objects: readOrReport(own.file, log), sources: own.sources };
    if (known?.hash !== hash) {
      const offered = openStoredList(client, offeredName, imageListRecord);
      const isOffered = (await offered.about())?.hash === hash;
      const stored = await (isOffered
        ? offered
        : openStoredList(client, imageInventory, imageListRecord)
      ).read();
      if (stored?.about.hash !== hash) return null;
      known = { ...stored.about, objects: stored.objects };
    }
    return {
      list: { origin: `${name} ${version}`, version, objects: known.objects },
      sources: known.sources,
    };
  };
}

/** Returns the applied list of a cluster without a state of trials; null if there is no copy of it. */
export async function readEarlierList(client: ApiClient): Promise<ManifestList | null> {
  const origin = (await client.find(inventoryRef(imageInventory)))?.data?.origin;
  const stored = await openStoredList(client, imageInventory, imageListRecord).read();
  return stored && origin ? { origin, version: origin.split(' ')[1], objects: stored.objects } : null;
}

/** Whether a machine is on trial, is being emptied, or does not report. */
export function isDisturbed(nodes: readonly Typed<Node>[]): boolean {
  const isAway = ({ spec, status }: Node) =>
    spec?.unschedulable || status?.conditions?.some((one) => one.type === 'Ready' && one.status !== 'True');
  return (
    nodes.some((node) => !isWitnessNode(node) && isAway(node)) ||
    factsOf(nodes).some(({ state }) => state === 'trial')
  );
}

/** A cache, so that each Node is parsed only once: the leader needs the facts every few seconds. */
const parsedFacts = new WeakMap<ApiObject, SystemFacts | null>();

/** Leaves witnesses out, because their images say nothing about the application. */
export function factsOf(nodes: readonly ApiObject[]): readonly SystemFacts[] {
  return nodes.flatMap((node) => {
    if (!parsedFacts.has(node)) parsedFacts.set(node, factsIn(node));
    const facts = parsedFacts.get(node);
    return facts && !facts.isWitness ? facts : [];
  });
}

function readOrReport(file: string, log: Log): readonly ApiObject[] {
  try {
    return objectsIn(readListText(file));
  } catch (error) {
    log.error(
      `The manifests in ${file} are damaged, so they are not applied: build the image again. ${messageOf(error)}`,
    );
    return [];
  }
}

/**
 * Stores a copy of this machine's manifests in the cluster, whenever `chooseList` chooses them and the
 * cluster has no copy. Runs until `signal` aborts.
 */
export async function shareImageManifests(
  { client, clock, log, signal }: Pick<Term, 'client' | 'clock' | 'log' | 'signal'>,
  { file, sources, hash }: OwnManifests,
): Promise<void> {
  if (hash === null) return;
  const copy = openStoredList(client, imageInventory, imageListRecord);
  /** Returns false if the manifests can never be stored. */
  const share = async (): Promise<boolean> => {
    const applied = await copy.about();
    if (applied?.hash === hash) return true;
    const { items } = await client.list({ ...resources.nodes, namespace: '', metadataOnly: true });
    const { name, version, manifests } = chooseList(factsOf(items)) ?? {};
    if (manifests !== hash) return true;
    const hasPassed =
      trialStateIn(await client.find(trialRef(imageInventory)))?.good.origin === `${name} ${version}`;
    const target =
      applied === null || hasPassed ? copy : openStoredList(client, offeredName, imageListRecord);
    if ((await target.about())?.hash === hash) return true;
    const packed = gzipSync(readListText(file));
    if (packed.length > limits.packedBytes.max) return false;
    await target.write({ hash, sources: [...sources] }, packed);
    return true;
  };
  let looks = 0;
  const everyMilliseconds = () => (looks++ < eagerLooks ? firstPauseMilliseconds : maxPauseMilliseconds);
  const failure = 'the manifests of the image cannot be stored now';
  if (await retry({ clock, log, signal, everyMilliseconds, failure }, async () => !(await share())))
    log.warn(`${limits.packedBytes.excess}, so only machines with this image can apply them.`);
}
