/** Finds the drivers that a device needs in a kernel, and what the machine needs the device for. Pure. */
import { type Alias, type ModuleIndex, moduleName } from '../../root/module-index.ts';
import { below } from '../classes.ts';
import type { Device } from './device-list.ts';

export type Purpose = 'disk' | 'network' | 'watchdog' | 'frequency' | 'other';

/** Devices that a built-in driver turns into other devices. */
const parents: readonly (readonly [RegExp, string])[] = [
  [/^pci:v00001AF4d000010(00|41)/, 'virtio_net'],
  [/^pci:v00001AF4d000010(01|42)/, 'virtio_blk'],
  [/^pci:v00001AF4d000010(04|48)/, 'virtio_scsi'],
  [/^of:.*Cbrcm,bcm2\d+-pm/, 'bcm2835_wdt'],
  [/^of:.*Craspberrypi,firmware-clocks/, 'raspberrypi_cpufreq'],
];
/** depmod knows no aliases of built-in drivers. Debian's cloud kernels have some of these built in. */
const builtinAliases: readonly Alias[] = [
  { pattern: 'pci:*bc01sc08i02', module: 'nvme' },
  { pattern: 'pci:*bc01sc06i01', module: 'ahci' },
  { pattern: 'pci:v00008086*bc01sc01*', module: 'ata_piix' },
];

/** Pairs that no table of the kernel shows. The pattern is for a driver, or for one of its dependencies. */
const pairs: readonly (readonly [RegExp, string])[] = [
  [/^(i2c_i801|lpc_ich)$/, 'iTCO_wdt'],
  [/^raspberrypi_cpufreq$/, 'cpufreq_dt'],
  [/^r8169$/, 'realtek'],
  [/^genet$/, 'mdio_bcm_unimac broadcom'],
  [/^mlx4_core$/, 'mlx4_en'],
  [/^mana$/, 'hv_netvsc'],
  [/^rtsx_pci$/, 'rtsx_pci_sdmmc mmc_block'],
  [/^vmd$/, 'nvme'],
  [/^dwc3$/, 'xhci_plat_hcd'],
  [/^([xeou]hci_hcd|dwc[23])$/, 'usb_storage uas sd_mod'],
  [/^(scsi_mod|virtio_scsi|hv_storvsc|ahci)$/, 'sd_mod'],
  [/^sdhci(_|$)/, 'mmc_block'],
];

/** Each purpose with the classes of its devices, and with the directories of its drivers. */
const purposes: readonly (readonly [Purpose, RegExp | null, (file: string) => boolean])[] = [
  [
    'network',
    /^pci:.*bc02sc00|^of:Nethernet/,
    below('net/ethernet net/usb net/hyperv net/vmxnet3 net/virtio_net net/xen-netfront'),
  ],
  [
    'disk',
    /^pci:.*(bc01sc|bc08sc05|bc0Csc03i[0-3]0)|^of:Nmmc/,
    below('ata scsi nvme mmc ufs message block misc/cardreader usb/host usb/storage pci/controller'),
  ],
  ['watchdog', null, below('watchdog mfd/lpc_ich i2c/busses/i2c-i801')],
  ['frequency', null, below('cpufreq')],
];

/**
 * `drivers` are the modules that match the device, even if they are built in. `partners` are the modules for
 * the devices that these drivers create, and for the device's bus.
 */
export function findDrivers(index: ModuleIndex, device: Device) {
  const builtin = new Map(index.builtin.split('\n').map((file) => [moduleName(file), file]));
  const fileOf = (name: string): string => index.files.get(name) ?? builtin.get(name) ?? '';
  const aliases = [...index.aliases, ...builtinAliases.filter(({ module }) => builtin.has(module))];
  const child = parents.find(([pattern]) => pattern.test(device.alias))?.[1];
  const all = (child === undefined ? matchingModules(aliases, device) : [child]).filter(fileOf);
  const [purpose = 'other', , isFor = () => true] =
    purposes.find(([, classes]) => classes?.test(device.alias)) ??
    purposes.find(([, , isFor]) => all.map(fileOf).some(isFor)) ??
    [];
  // ata_generic matches every IDE controller, but takes only those without a driver of their own.
  const best = all.filter((name) => isFor(fileOf(name)) && name !== 'ata_generic');
  const drivers = best.length > 0 ? best : all;
  const loaded = drivers.flatMap((name) => [
    name,
    ...(index.dependencies.get(fileOf(name)) ?? []).map(moduleName),
  ]);
  const partners = pairs.flatMap(([pattern, names]) =>
    loaded.some((name) => pattern.test(name)) ? names.split(' ') : [],
  );
  // Microsoft's disks and cards are on Hyper-V's virtual PCI bus.
  if (/^pci:v00001414.*bc0[12]sc/.test(device.alias)) partners.push('pci_hyperv');
  return { purpose, drivers, partners: [...new Set(partners)].filter(fileOf) };
}

function matchingModules(aliases: readonly Alias[], { alias, prefix }: Device): readonly string[] {
  const exact = aliases.filter(({ pattern }) => matches(pattern, alias));
  const found =
    exact.length > 0 || !prefix ? exact : aliases.filter(({ pattern }) => pattern.startsWith(prefix));
  return [...new Set(found.map(({ module }) => module))].sort();
}

function matches(pattern: string, alias: string): boolean {
  // The fixed beginning rules out nearly all of a kernel's 30,000 patterns.
  if (!alias.startsWith(/^[^*?[]*/.exec(pattern)![0])) return false;
  const escaped = pattern.replace(/[.+^${}()|\\]/g, '\\$&');
  return new RegExp(`^${escaped.replaceAll('*', '.*').replaceAll('?', '.')}$`).test(alias);
}
