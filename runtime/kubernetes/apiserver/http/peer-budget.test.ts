import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import t from 'tap';
import { PeerBudget } from './peer-budget.ts';

t.test('PeerBudget evicts the largest connection of the address that holds the most', async (t) => {
  const evicted: string[] = [];
  const budget = new PeerBudget(100, (address) => void evicted.push(address));
  const open = (remoteAddress: string, amount: number) => {
    const socket = Object.assign(new PassThrough(), { remoteAddress });
    const account = budget.open(socket);
    account.charge(amount);
    return { socket, account };
  };
  const all = [open('a', 40), open('b', 20), open('b', 30), open('c', 20)] as const;
  t.same(
    all.map(({ socket }) => socket.destroyed),
    [false, false, true, false],
  );
  all[2].account.charge(1_000);
  await once(all[0].socket.destroy(), 'close');
  open('d', 60);
  t.same(evicted, ['b'], 'closed connections do not count');
});
