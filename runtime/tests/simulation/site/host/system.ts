/** The hardware of the running program's computer: idle, with one network card. */
import { current } from '../world/world.ts';

export const os = {
  hostname: () => current().computer.name,
  uptime: () => (current().world.now - current().computer.kernel!.startedAt) / 1000,
  networkInterfaces: () => {
    const { address } = current().computer;
    return {
      eth0: [{ address, family: 'IPv4', internal: false, netmask: '255.255.255.0', cidr: `${address}/24` }],
    };
  },
  availableParallelism: () => 4,
  totalmem: () => 4e9,
  freemem: () => 3e9,
  loadavg: () => [0, 0, 0],
  release: () => '6.12.0',
  tmpdir: () => '/run',
};
