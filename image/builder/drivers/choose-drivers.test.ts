import t from 'tap';
import { selectModuleNames } from '../root/module-list.ts';
import type { TargetName } from '../targets.ts';
import { chooseDrivers } from './choose-drivers.ts';
import { smallIndex } from './testing/small-kernel.ts';

function choose(name: TargetName, ofRecipe: readonly string[] = []) {
  const platform = { target: { name }, architecture: { name: 'x86_64' } } as const;
  return chooseDrivers(
    platform,
    smallIndex,
    selectModuleNames(platform, '', 'watchdog: softdog', ofRecipe),
    ofRecipe,
  );
}

t.test('chooseDrivers takes whole directories without the exclusions, and none for clouds', async (t) => {
  const { classes, bootDrivers } = choose('generic');
  t.strictSame(classes.storage, ['ahci', 'scsi_mod', 'sd_mod', 'stex']);
  t.strictSame(classes.input, ['usbhid']);
  t.strictSame(bootDrivers.ofClass, ['ahci', 'sd_mod']);
  t.strictSame(Object.values(choose('cloud').classes).flat(), []);
});

t.test("chooseDrivers loads a recipe's modules, but leaves cards to udev and drbd to its unit", async (t) => {
  const choice = choose('cloud', ['i2c-dev', 'qla2xxx', 'it87_wdt', 'bnx2', 'dummy', 'drbd']);
  t.strictSame(choice.loadedAtBoot, ['i2c_dev', 'qla2xxx', 'it87_wdt', 'dummy']);
  t.strictSame(choice.bootDrivers.ofRecipe, ['qla2xxx']);
  t.strictSame(choice.stages.watchdog, ['it87_wdt', 'softdog']);
});
