/** Plans the device tree overlays and drivers for a recipe's section `board`. Pure. */
import { type Board, clockChips } from '../recipe/board-schema.ts';
import type { FileContent } from '../recipe/file-schema.ts';
import type { TargetName } from '../targets.ts';
import { joinParts, type OptionalParts } from './optional-parts.ts';

export interface PlannedOverlay extends FileContent {
  /** The recipe's field, for messages. */
  readonly field: string;
}

/** The Debian package of dtc and fdtoverlay. */
export const overlayTools = 'device-tree-compiler';

const pi5I2cPins = `
&rp1_gpio {
  header_i2c: header-i2c-state { function = "i2c1"; groups = "i2c1_0"; drive-strength = <12>; bias-pull-up; };
};
&i2c1 { pinctrl-names = "default"; pinctrl-0 = <&header_i2c>; clock-frequency = <100000>; };`;

/** Linux binds spidev only to chips that it lists, so the nodes name one of these. */
const spi = `
&gpio {
  spi0_pins: header-spi { brcm,pins = <9 10 11>; brcm,function = <4>; };
  spi0_cs_pins: header-spi-select { brcm,pins = <8 7>; brcm,function = <1>; };
};
&spi0 {
  status = "okay";
  pinctrl-names = "default";
  pinctrl-0 = <&spi0_pins &spi0_cs_pins>;
  cs-gpios = <&gpio 8 1>, <&gpio 7 1>;
  spidev0: spidev@0 { compatible = "rohm,dh2228fv"; reg = <0>; spi-max-frequency = <125000000>; };
  spidev1: spidev@1 { compatible = "rohm,dh2228fv"; reg = <1>; spi-max-frequency = <125000000>; };
};`;

/** The recipe's own overlays come last, so that they can use and change the others. */
export function planOverlays(board: Board | undefined, target: TargetName): readonly PlannedOverlay[] {
  if (board === undefined) return [];
  const parts = [
    hasI2c(board) ? `&i2c1 { status = "okay"; };${target === 'raspberry-pi-5' ? pi5I2cPins : ''}` : '',
    board.buses.includes('spi') ? spi : '',
    board.clock === undefined ? '' : clockNode(board.clock),
  ].join('');
  return [
    ...(parts === '' ? [] : [{ field: 'board', content: `/dts-v1/;\n/plugin/;\n${parts}\n` }]),
    ...board.overlays.map((overlay, index) => ({ ...overlay, field: `board.overlays[${index}]` })),
  ];
}

function clockNode(chip: keyof typeof clockChips): string {
  const { compatible, address } = clockChips[chip];
  return `
&i2c1 {
  #address-cells = <1>;
  #size-cells = <0>;
  rtc0: rtc@${address} { compatible = "${compatible}"; reg = <0x${address}>; };
};`;
}

export function boardParts(board: Board | undefined, target: TargetName): OptionalParts {
  return joinParts([target === 'raspberry-pi' ? uBootParts : {}, board ? driverParts(board, target) : {}]);
}

/** Makes the unit for the boot loader run on cards whose u-boot still waits for a key. */
const uBootParts: OptionalParts = {
  settings: [
    {
      path: '/usr/lib/systemd/system/trivet-boot-loader.service.d/u-boot.conf',
      content: `[Unit]
ConditionPathExists=
ConditionPathExists=/efi/u-boot.bin

[Service]
ExecCondition=
ExecCondition=/usr/bin/busybox grep -q stdin=serial /efi/u-boot.bin
`,
    },
  ],
};

function driverParts(board: Board, target: TargetName): OptionalParts {
  const modules = [
    ...(hasI2c(board) ? i2cModules(target) : []),
    ...(board.buses.includes('spi') ? ['spi-bcm2835', 'spidev'] : []),
    ...(board.clock === undefined ? [] : [clockChips[board.clock].module]),
  ];
  if (modules.length === 0) return {};
  // The kernel takes the clock's time when the driver starts, even if the battery was empty. timesyncd must
  // start afterwards, because it corrects a time that lies before the saved one.
  const content = `[Service]\nExecStartPre=-+/usr/sbin/modprobe --all ${modules.join(' ')}\n`;
  return {
    modules,
    settings: [{ path: '/usr/lib/systemd/system/systemd-timesyncd.service.d/board.conf', content }],
  };
}

function hasI2c({ buses, clock }: Board): boolean {
  return buses.includes('i2c') || clock !== undefined;
}

function i2cModules(target: TargetName): readonly string[] {
  const rp1 = ['pcie-brcmstb', 'rp1_pci', 'clk-rp1', 'pinctrl-rp1', 'i2c-designware-platform'];
  return [...(target === 'raspberry-pi-5' ? rp1 : ['i2c-bcm2835']), 'i2c-dev'];
}
