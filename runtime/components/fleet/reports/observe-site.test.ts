import t from 'tap';
import type { NodeServices } from '../../component.ts';
import { joinKeyStates } from '../keys/machine-key.ts';
import { type MachineStatus, observeMachines } from './observe-site.ts';

t.test('the report has the version of each machine, and the lowest protocol', async (t) => {
  const services = {
    config: () => ({ addons: {} }),
    credentials: () => ({ clusterId: 'c' }),
    addons: async () => ({ addons: [] }),
  } as unknown as NodeServices;
  const observe = (second: object) => {
    const nodes = [
      { id: 'a', online: true, trivet: '0.6.0', protocol: 2 },
      { id: 'b', online: true, ...second },
    ];
    const statusOf = (id: string, more: object) =>
      ({ nodes, self: { id }, reason: null, warnings: [], ...more }) as unknown as MachineStatus;
    const own = statusOf('a', { keys: joinKeyStates([]), request: null });
    return observeMachines(services, { own, others: [statusOf('b', { request: null })] });
  };
  t.has(await observe({ protocol: 2, isWitness: true }), {
    protocol: 2,
    machines: [{ trivet: '0.6.0' }, { isWitness: true }],
  });
  for (const second of [{}, { protocol: 0 }]) t.has(await observe(second), { protocol: 1 });
});
