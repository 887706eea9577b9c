/**
 * Chooses the ranges of addresses for pods and Services when a cluster begins. A range must not overlap a
 * network to which a machine of the cluster is connected, because the nodes could no longer reach that
 * network. Pure.
 */
import { type AddressRange, overlap, readAddressRange, usualRanges } from '../../base/cluster-network.ts';
import type { WantedRanges } from '../../config/ranges-schema.ts';

/** A member, and the networks to which its machine is connected. */
export interface MemberNetworks {
  readonly name: string;
  readonly networks: readonly string[];
}

export interface ObservedRanges {
  /** The ranges in the configuration, which the leader must use as they are. */
  readonly wanted: WantedRanges;
  /** The ranges that the cluster has chosen already. They never change. */
  readonly chosen: ChosenRanges;
  /** True if Services already have addresses in the usual range. */
  readonly hasUsualServices: boolean;
  readonly members: readonly MemberNetworks[];
}

export interface ChosenRanges {
  /** Null while no range is chosen. */
  readonly pods: string | null;
  readonly services: string | null;
}

export interface RangesPlan extends ChosenRanges {
  /** Why a range could not be chosen, and what to do, in full sentences; '' if both are chosen. */
  readonly problem: string;
}

/** The ranges for Services, in the order in which they are tried. */
const serviceCandidates = [
  usualRanges.services,
  ...[112, 128, 144, 160, 176, 192, 208, 224, 240, 64, 80, 48, 16, 32, 0].map((byte) => `10.${byte}.0.0/12`),
  ...count(16, 31).map((byte) => `172.${byte}.0.0/16`),
  '192.168.0.0/16',
  ...count(0, 255).map((byte) => `192.168.${byte}.0/24`),
];

/** The ranges for pods, in the order in which they are tried. */
const podCandidates = [
  ...[...count(42, 255), ...count(0, 41)].map((byte) => `10.${byte}.0.0/16`),
  ...count(16, 31).map((byte) => `172.${byte}.0.0/16`),
  '192.168.0.0/16',
  ...count(0, 15).map((byte) => `192.168.${byte * 16}.0/20`),
];

export function chooseRanges(observed: ObservedRanges): RangesPlan {
  const { wanted, chosen, hasUsualServices, members } = observed;
  const reserved = chosen.pods ?? wanted.pods ?? null;
  const services = hasUsualServices
    ? { range: chosen.services ?? usualRanges.services, problem: '' }
    : choose('services', chosen.services, wanted.services, serviceCandidates, members, reserved);
  const pods = choose('pods', chosen.pods, wanted.pods, podCandidates, members, services.range);
  const problem = [services.problem, pods.problem].filter((text) => text !== '').join(' ');
  return { pods: pods.range, services: services.range, problem };
}

/** Returns the first network of a member that overlaps the range; null if there is none. */
export function findOverlap(
  range: string,
  members: readonly MemberNetworks[],
): { readonly name: string; readonly network: string } | null {
  const own = readAddressRange(range);
  if (own === null) return null;
  for (const { name, networks } of members) {
    const network = networks.find((text) => isOverlapping(own, text));
    if (network !== undefined) return { name, network };
  }
  return null;
}

function choose(
  field: keyof WantedRanges,
  chosen: string | null,
  wanted: string | undefined,
  candidates: readonly string[],
  members: readonly MemberNetworks[],
  other: string | null,
): { readonly range: string | null; readonly problem: string } {
  if (chosen !== null) return { range: chosen, problem: '' };
  const isFree = (range: string): boolean =>
    findOverlap(range, members) === null && !isOverlapping(readAddressRange(range), other ?? '');
  const title = `cluster.network.${field}`;
  const advice = `Set ${title} to a private range that no machine’s network uses, in the recipe or in trivet.yaml on the boot partition of each machine, and restart the machines.`;
  if (wanted === undefined) {
    const range = candidates.find(isFree) ?? null;
    const none = `The cluster has no addresses for ${nouns[field]}, because the machines’ networks use all private ranges. ${advice}`;
    return { range, problem: range === null ? none : '' };
  }
  if (isFree(wanted)) return { range: wanted, problem: '' };
  const found = findOverlap(wanted, members);
  const why =
    found === null
      ? `the cluster’s range ${other}`
      : `${found.network}, a network to which ${found.name} is connected`;
  return {
    range: null,
    problem: `The cluster has no addresses for ${nouns[field]}: ${wanted} (${title}) overlaps ${why}. ${advice}`,
  };
}

const nouns = { pods: 'pods', services: 'Services' } as const;

function isOverlapping(range: AddressRange | null, text: string): boolean {
  const other = readAddressRange(text);
  return range !== null && other !== null && overlap(range, other);
}

function count(from: number, to: number): readonly number[] {
  return Array.from({ length: to - from + 1 }, (_, index) => from + index);
}
