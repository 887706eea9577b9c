/** Decides which content the name of a system image stands for, and which nodes lack it. Pure. */

import { compareVersions } from '../../../base/version-order.ts';
import { findLoaded, type SiteImage } from '../store/record.ts';
import { type Held, type Inventory, places } from './calls.ts';

export interface SurveyedNode extends Inventory {
  readonly node: string;
}

export interface Survey {
  readonly nodes: readonly SurveyedNode[];
  /** The online nodes that have not answered. */
  readonly silent: readonly string[];
  /** Whether all members are online, and have answered. */
  readonly isComplete: boolean;
}

/** A wanted image, on the nodes of one architecture. */
export interface Share {
  readonly name: string;
  readonly id: string;
  readonly lacking: readonly string[];
  /** The nodes to ask for a new record, until one succeeds. Empty if no new record is needed. */
  readonly packers: readonly string[];
  /** The present record, if it must stay. */
  readonly record: SiteImage | undefined;
}

/** The running system's image always wins on its own node, whatever its content. */
export function canRun({ images }: Inventory, name: string, id: string): boolean {
  return images.some((one) => one.name === name && (one.place === 'running' || one.id === id));
}

/** @param records all records of the catalog */
export function planSharing(
  wanted: readonly string[],
  survey: Survey,
  records: readonly SiteImage[],
): readonly Share[] {
  const shared = records.filter(({ system }) => system);
  const platforms = new Set([
    ...survey.nodes.map(({ platform }) => platform),
    ...shared.flatMap((one) => one.platforms),
  ]);
  const known = new Set([...survey.nodes.flatMap(({ images }) => images), ...shared].map(({ name }) => name));
  return wanted
    .filter((name) => known.has(name) && !findLoaded(records, name))
    .flatMap((name) =>
      [...platforms].flatMap((platform) => {
        const nodes = survey.nodes.filter((one) => one.platform === platform);
        const record = shared.find((one) => one.name === name && one.platforms.includes(platform));
        return planShare(name, { ...survey, nodes }, record) ?? [];
      }),
    );
}

function planShare(name: string, { nodes, isComplete }: Survey, record: SiteImage | undefined): Share | null {
  const held = nodes
    .flatMap(({ images, node }) => images.filter((one) => one.name === name).map((one) => ({ ...one, node })))
    .sort(
      (a, b) => places.indexOf(a.place) - places.indexOf(b.place) || compareVersions(b.version, a.version),
    );
  const isRecord = ({ digest }: Held) => record !== undefined && digest === record.manifests[0];
  const id = chooseContent(held, record?.system, isComplete);
  if (id === undefined) return null;
  const lacking = nodes.filter((one) => !canRun(one, name, id)).map(({ node }) => node);
  const inSlots = (one: Inventory) => ({
    ...one,
    images: one.images.filter(({ place }) => place !== 'copy'),
  });
  const isNeeded = !isComplete || nodes.some((one) => !canRun(inSlots(one), name, id));
  const isCurrent = record?.system?.id === id;
  const isOutdated = record !== undefined && !isCurrent && isNeeded;
  const needsRecord = isOutdated || (lacking.length > 0 && !(isCurrent && held.some(isRecord)));
  const packers = held
    .filter((one) => needsRecord && one.id === id)
    .sort((a, b) => Number(b.place === 'copy') - Number(a.place === 'copy'))
    .map(({ node }) => node);
  return { name, id, lacking, packers: [...new Set(packers)], record: isNeeded ? record : undefined };
}

/** The newest running system decides. While none has the name, or its machine may be off, the record does. */
function chooseContent(sources: readonly Held[], recorded: SiteImage['system'], isComplete: boolean) {
  const [best] = sources;
  if (recorded === undefined) return best?.id;
  if (best?.place === 'running')
    return isComplete || compareVersions(best.version, recorded.version) >= 0 ? best.id : recorded.id;
  return !isComplete || sources.some(({ id }) => id === recorded.id) ? recorded.id : best?.id;
}
