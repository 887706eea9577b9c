import t from 'tap';
import { chooseGuestAgents } from './guest-agents.ts';

t.test('cloud images have all agents, except one that the recipe installs itself', async (t) => {
  t.strictSame(chooseGuestAgents({ target: 'cloud', packages: [] }), ['qemu', 'hyper-v', 'vmware']);
  t.strictSame(chooseGuestAgents({ target: 'cloud', packages: ['open-vm-tools'] }), ['qemu', 'hyper-v']);
  t.strictSame(chooseGuestAgents({ target: 'cloud', packages: [], guestAgents: [] }), []);
  t.strictSame(chooseGuestAgents({ target: 'generic', packages: [] }), []);
  t.strictSame(chooseGuestAgents({ target: 'generic', packages: [], guestAgents: ['qemu'] }), ['qemu']);
});
