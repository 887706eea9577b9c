/** The commands that install Trivet on an ordinary Linux system. They form one bundle in the executable. */

export { firewallCommand } from './firewall.ts';
export { installCommand } from './install.ts';
export { slotCommand } from './install-package.ts';
export { uninstallCommand } from './uninstall.ts';
