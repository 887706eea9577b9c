/** The command for installers. */
import type { Command } from '../../runtime/cli/words/command.ts';
import { withRule } from '../../runtime/cli/words/option-rules.ts';

export const prepareInstaller: Command = {
  name: 'prepare-installer',
  group: 'images',
  takes: '<iso>',
  summary: 'Copy an installer, and add the configuration of machines',
  details:
    'A recipe with the field "installer" builds ISO. With a batch, each machine gets the bundle of its serial number, and other machines are refused. The copy is secret.',
  options: [
    withRule(['--batch <dir>', 'A batch with serial numbers, from "trivet factory batch"; may be repeated'], {
      excludes: ['--config', '--machine'],
    }),
    ['--config <file>', 'The trivet.yaml for every machine, or the folder of one bundle'],
    ['--machine <file>', 'The machine.yaml for every machine'],
    ['--out <file>', 'The new installer'],
  ],
  examples: ['trivet prepare-installer shop.iso --batch batch-1 --out batch-1.iso'],
  place: 'workstation',
  run: async (input) => (await import('./prepare-installer.ts')).prepareInstallerCommand(input),
};
