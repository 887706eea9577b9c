/**
 * The classes of drivers that images for PCs and boards have in addition to `root/modules.txt`. A path is a
 * directory or a module below the kernel's `drivers/`, so a new kernel needs no new list.
 */
import type { Platform } from '../root/module-list.ts';

/** Paths, separated by spaces. `all` is for PCs and boards, the other two are for the target `generic`. */
interface Paths {
  readonly all: string;
  readonly generic?: string;
  readonly genericArm64?: string;
}

/** Disks and cards of arm64 boards wait until these parts of their chip have drivers. */
const chipParts =
  'bus clk dma extcon firmware/arm_scmi firmware/arm_scpi gpio hwspinlock i2c/busses interconnect iommu irqchip mailbox memory mfd mux nvmem phy pinctrl pmdomain pwm regulator reset rpmsg soc spi usb/chipidea usb/cdns3 usb/common usb/dwc2 usb/dwc3 usb/mtu3 usb/musb usb/phy';

/** In the order in which they are left out of a slot that is too small. */
export const driverClasses = {
  sensors: { all: 'hwmon iio w1 gnss pps power/supply', generic: 'edac char/ipmi acpi/ac acpi/battery' },
  input: { all: 'hid input' },
  buses: { all: 'i2c spi gpio pwm leds net/can usb/serial usb/class tty/serial misc/eeprom' },
  platform: {
    all: 'cpufreq thermal rtc watchdog char/hw_random power/reset regulator hwmon/pwm-fan hwmon/gpio-fan',
    generic:
      'mfd pinctrl dma/idma64 acpi/fan platform/x86/siemens platform/x86/pcengines-apuv2 platform/x86/intel/intel-hid',
  },
  storage: {
    all: 'usb/storage usb/host/xhci-pci-renesas',
    generic:
      'ata scsi nvme/host mmc ufs message block/mtip32xx misc/cardreader usb/host pci/controller virtio/virtio_pci',
    genericArm64: chipParts,
  },
  network: {
    all: 'net/usb net/phy net/mdio net/ethernet/realtek net/ethernet/microchip net/ethernet/intel/igb net/ethernet/intel/igc net/ethernet/intel/e1000e',
    generic: 'net/ethernet net/pcs',
  },
} as const satisfies Record<string, Paths>;

export type DriverClass = keyof typeof driverClasses;
export const driverClassNames = Object.keys(driverClasses) as readonly DriverClass[];

/** Parts of the classes that only `kernel.modules` adds. docs/hardware.md shows the reasons. */
export const exclusions = [
  {
    what: 'Fibre Channel, iSCSI adapters, NVMe over networks',
    reason: 'they need multipath and other daemons, and would make every kernel image larger',
    paths:
      'scsi/lpfc scsi/qla2xxx scsi/qla4xxx scsi/bfa scsi/csiostor scsi/fnic scsi/qedf scsi/qedi scsi/libfc scsi/fcoe scsi/bnx2fc scsi/bnx2i scsi/be2iscsi scsi/cxgbi scsi/elx scsi/iscsi_tcp message/fusion/mptfc message/fusion/mptlan nvme/host/nvme-fc nvme/host/nvme-tcp nvme/host/nvme-fabrics',
  },
  {
    what: 'Tapes, enclosures, raw SCSI',
    reason: 'Trivet does not use them, and `sg` would load for every disk',
    paths: 'scsi/st scsi/ch scsi/ses scsi/sg',
  },
  {
    what: 'Network cards of Netronome, Myricom, NetXen, and LiquidIO',
    reason: 'they are rare, and each needs megabytes of firmware',
    paths:
      'net/ethernet/netronome net/ethernet/myricom net/ethernet/qlogic/netxen net/ethernet/cavium/liquidio',
  },
  {
    what: 'Joysticks, tablets, PS/2 mice, the beeper',
    reason: 'there is no desktop, and the last two would load on nearly every PC',
    paths: 'input/joystick input/joydev input/gameport input/tablet input/mouse input/misc/pcspkr',
  },
  {
    what: 'Simulated and raw devices',
    reason: 'they are for developers of drivers',
    paths: 'scsi/scsi_debug i2c/i2c-stub input/serio/serio_raw',
  },
  {
    what: 'USB printers',
    reason: '`usblp` would take the printer from pods that use libusb',
    paths: 'usb/class/usblp',
  },
] as const;

/** A class leaves out the modules that need one of these large or obsolete subsystems. */
export const otherSubsystems =
  /^kernel\/(sound|net\/(wireless|bluetooth)|drivers\/(gpu|media|infiniband|firewire|parport))\//;

export function pathsOf(name: DriverClass, { target, architecture }: Platform): string {
  if (target.name === 'cloud') return '';
  const { all, generic = '', genericArm64 = '' }: Paths = driverClasses[name];
  if (target.name !== 'generic') return all;
  return `${all} ${generic} ${architecture.name === 'arm64' ? genericArm64 : ''}`;
}

/** Returns a test for the files of modules, as modules.dep names them. */
export function below(paths: string): (file: string) => boolean {
  const pattern = new RegExp(`^kernel/drivers/(${paths.split(' ').join('|')})(/|\\.ko)`);
  return (file) => pattern.test(file);
}
