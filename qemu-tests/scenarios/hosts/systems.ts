/** The stock systems on which these scenarios install Trivet's package. */
import type { StockSystem } from '../testing/stock-systems.ts';

export const systems = {
  docker: {
    suite: 'bookworm',
    architecture: 'x86_64',
    packages: ['docker.io', 'apparmor', 'ufw', 'nftables'],
    script: 'sed -i s/^ENABLED=no/ENABLED=yes/ /etc/ufw/ufw.conf',
  },
  firewalld: {
    suite: 'trixie',
    architecture: 'x86_64',
    packages: ['firewalld', 'nftables', 'network-manager', 'rpm'],
  },
  plain: { suite: 'trixie', architecture: 'x86_64', packages: [] },
  arm64: { suite: 'trixie', architecture: 'arm64', packages: ['mawk', 'nftables'] },
  bullseye: { suite: 'bullseye', architecture: 'x86_64', packages: ['usrmerge', 'nftables'] },
  selinux: {
    suite: 'trixie',
    architecture: 'x86_64',
    packages: ['selinux-policy-default', 'policycoreutils'],
    script:
      'sed -i s/^SELINUX=.*/SELINUX=enforcing/ /etc/selinux/config; setfiles -F -e /proc -e /sys -e /dev /etc/selinux/default/contexts/files/file_contexts /',
    kernelWords: 'security=selinux',
  },
} as const satisfies Record<string, StockSystem>;
