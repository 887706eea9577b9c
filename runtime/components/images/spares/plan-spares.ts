/** Decides which pulled images the site remembers, and which nodes should keep them. Pure. */
import { hash } from 'node:crypto';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { isReference } from '../../../kubernetes/node/registries/reference.ts';
import { canonicalName, recordRef, type SiteImage } from '../store/record.ts';

/** The pods of one namespace and architecture that name the same image. */
export interface Use {
  readonly name: string;
  readonly pulled: Record<'namespace' | 'architecture' | 'imageId', string>;
  /** The nodes whose pods have this `imageId`. */
  readonly nodes: readonly string[];
}

/** A record outlasts its pods by this time, for weekly Jobs and for rollbacks. */
const keptDays = 8;
/** Above this number, unused records are removed early, and no new ones are made. */
export const maxRecords = 500;

/** Returns the uses by the name of their record. If a tag has moved, the newest pod decides. */
export function findUses(
  pods: readonly Pod[],
  architectureOf: (node: string) => string,
): ReadonlyMap<string, Use> {
  const uses = new Map<string, Use>();
  const age = ({ metadata }: Pod) => `${metadata?.creationTimestamp} ${metadata?.name}`;
  for (const { metadata, spec, status } of pods.toSorted((a, b) => (age(a) < age(b) ? -1 : 1))) {
    const node = spec?.nodeName ?? '';
    const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
    for (const { name, image = '' } of [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]) {
      const { imageID: imageId = '', state } = statuses.find((one) => one.name === name) ?? {};
      // A waiting container may show the image that it had before its name was changed.
      if (!imageId.includes('@') || state?.waiting || !isReference(image)) continue;
      const pulled = { namespace: metadata?.namespace ?? '', architecture: architectureOf(node), imageId };
      const use = { name: canonicalName(image), pulled };
      const key = recordRef(use).name;
      const before = uses.get(key);
      uses.set(key, {
        ...use,
        nodes: [...new Set([node, ...(before?.pulled.imageId === imageId ? before.nodes : [])])],
      });
    }
  }
  return uses;
}

export function expiredRecords(records: readonly SiteImage[], uses: ReadonlyMap<string, Use>, today: number) {
  const dayOf = ({ pulled }: SiteImage) => pulled?.usedOnDay ?? 0;
  return records
    .filter((record) => !uses.has(recordRef(record).name))
    .sort((a, b) => dayOf(b) - dayOf(a))
    .filter((record, index) => Math.abs(today - dayOf(record)) > keptDays || uses.size + index >= maxRecords);
}

/**
 * Orders the nodes that could keep an image: those that have it come first. The order of the others depends
 * on the repository, so that its versions share their layers on one node.
 */
export function rankKeepers(
  name: string,
  holders: readonly string[],
  online: readonly string[],
): readonly string[] {
  const weight = (node: string) => hash('sha256', `${name.replace(/@.*|:[^:/]*$/, '')} ${node}`);
  const others = online.toSorted((a, b) => (weight(a) < weight(b) ? -1 : 1));
  return [...new Set([...holders.filter((node) => online.includes(node)), ...others])];
}
