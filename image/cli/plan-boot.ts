/** Decides how `trivet boot` sets up its machines and their router, and what it tells the user. Pure. */
import { BuildError } from '../base/build-error.ts';
import type { RecipeBeside } from '../builder/recipe/recipe-beside.ts';
import {
  floatingAddress,
  type GatewayOptions,
  hostAddress,
  networkRange,
} from '../local/qemu/lab/gateway.ts';
import type { Accelerator } from '../local/qemu/machine/accelerator.ts';
import { configCredential, emulatedTiming } from '../local/qemu/machine/config-credential.ts';
import type { BootImage } from '../local/qemu/machine/image.ts';
import { maxNodes as maxExpected } from '../local/up/cluster-plan.ts';
import {
  formatListener,
  type PublishedPort,
  parsePublishedPort,
  validateTargets,
} from '../local/up/published-ports.ts';
import { chooseDiskBytes, diskWarnings } from './disk-size.ts';

export interface BootOptions {
  readonly nodes: number;
  readonly direct: boolean;
  readonly online: boolean;
  /** As given on the command line. */
  readonly disk: string | undefined;
  readonly publish: readonly string[];
}

export interface BootPlan {
  readonly diskBytes: number;
  readonly firmwareStrings: readonly string[];
  readonly gateway: GatewayOptions;
  readonly published: readonly PublishedPort[];
  /** Full sentences for the user. */
  readonly notices: readonly string[];
}

type Image = Pick<BootImage, 'sizeBytes' | 'architecture' | 'bootChain'>;

export interface Override {
  /** A line of YAML. */
  readonly setting?: string;
  readonly notice?: string;
}

const defaultExpected = 3;
const offlineNotice =
  'The machines are offline, and cannot pull images: give --online, or add the images to the recipe.';
const withoutFirmwareNotice =
  'QEMU has no Raspberry Pi 5. The machines start its kernel directly, and cannot install updates.';
const onlineNotice = `The machines are online, and contact the servers that the recipe names. This computer is ${hostAddress} for them.`;

/** @throws BuildError `usage` */
export function planBoot(
  options: BootOptions,
  image: Image,
  recipe: RecipeBeside | null,
  timing: Override,
): BootPlan {
  const diskBytes = chooseDiskBytes('--disk', options.disk, image.sizeBytes);
  const published = options.publish.map(parsePublishedPort);
  validateTargets(published, { range: networkRange, floating: floatingAddress });
  const udp = published.find(({ protocol }) => protocol === 'udp');
  if (udp !== undefined && !options.online)
    throw new BuildError(
      'usage',
      `--publish ${formatListener(udp)} needs --online, because QEMU drops the UDP answers of offline machines.`,
    );
  const overrides = [planClusterSize(options, image, recipe), timing];
  const { api, peers } = recipe?.agent ?? {};
  return {
    diskBytes,
    firmwareStrings: configCredential(...overrides.flatMap(({ setting }) => setting ?? [])),
    published,
    gateway: { isOnline: options.online, published, apiPort: api?.port, peerPort: peers?.port },
    notices: [
      options.online ? onlineNotice : offlineNotice,
      ...(image.bootChain === 'pi-firmware' ? [withoutFirmwareNotice] : []),
      ...overrides.flatMap(({ notice }) => notice ?? []),
      ...diskWarnings({ diskBytes, imageBytes: image.sizeBytes }),
    ],
  };
}

/** On arm64, the kernel finds the firmware's strings only through UEFI. */
function readsCredential({ direct }: BootOptions, { architecture, bootChain }: Image): boolean {
  return architecture === 'x86_64' || (bootChain === 'systemd-boot' && !direct);
}

/**
 * Plans one timing for all machines, from the first image. Keeps a timing that the recipe sets, or that
 * members outside of this computer may have.
 */
export function planTiming(
  options: BootOptions,
  image: Image,
  recipe: RecipeBeside | null,
  accelerator: Accelerator,
): Override {
  const { datastore, discovery } = recipe?.agent ?? {};
  const isSet = (datastore?.heartbeatMilliseconds ?? datastore?.electionMilliseconds) !== undefined;
  const mayJoinOthers = options.online && (recipe?.cluster === undefined || !!discovery?.addresses?.length);
  if (accelerator === 'kvm' || isSet || mayJoinOthers || !readsCredential(options, image)) return {};
  return {
    setting: emulatedTiming,
    notice: 'Emulated machines send fewer heartbeats, so a failover takes longer than on devices.',
  };
}

/** Overrides `cluster.expect`. */
function planClusterSize(options: BootOptions, image: Image, recipe: RecipeBeside | null): Override {
  const { nodes } = options;
  if (recipe !== null && recipe.cluster === undefined)
    return { notice: 'The recipe has no section "cluster", so the machines wait for "trivet join".' };
  const { expect: written = defaultExpected, enrolment } = recipe?.cluster ?? {};
  // Further machines join later, or wait for an approval. An unknown recipe may admit only three.
  const admitted = recipe === null ? defaultExpected : (enrolment?.nodes ?? nodes);
  const expect = Math.min(nodes, maxExpected, admitted, enrolment?.serials?.length ?? nodes);
  if (recipe !== null && expect === written) return {};
  if (readsCredential(options, image)) return { setting: `cluster: { expect: ${expect} }` };
  const notice = `Without UEFI, the machines keep the recipe's cluster.expect, and wait until they are ${written}: give --nodes ${written}, or change the recipe.`;
  return nodes < written ? { notice } : {};
}
