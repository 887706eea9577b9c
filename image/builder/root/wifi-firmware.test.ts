import t from 'tap';
import { withoutUnusedFirmware } from './wifi-firmware.ts';

const filesOf = (names: string): string[] => names.split(' ').map((name) => `firmware/iwlwifi-${name}.ucode`);
const bluetooth = 'firmware/intel/ibt-1.sfi';
const all = [bluetooth, ...filesOf('cc-59 cc-77 7260-17 gl-100 gl-92 gl-94')];
const plan = { featurePackages: ['firmware-iwlwifi'], extraModules: [] };

t.strictSame(withoutUnusedFirmware(all, plan), filesOf('cc-77 7260-17 gl-100 gl-92'));
t.equal(withoutUnusedFirmware(all, { ...plan, extraModules: ['btusb'] })[0], bluetooth);
t.strictSame(
  withoutUnusedFirmware(all, { ...plan, featurePackages: [] }),
  all,
  "a recipe's own package stays whole",
);
