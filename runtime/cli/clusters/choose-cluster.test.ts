import t from 'tap';
import { deviceCommands } from '../commands/device-commands.ts';
import { Input } from '../words/command.ts';
import type { Candidates } from './candidates.ts';
import { chooseCluster } from './choose-cluster.ts';
import type { RunningCluster } from './running-clusters.ts';

function among(names: readonly string[], preferred: string | null = null): Candidates {
  const running = names.filter((name) => name.includes('.')).map((name) => ({ name }) as RunningCluster);
  return {
    running,
    sites: names.filter((name) => !name.includes('.')),
    keys: 'keys',
    allKeys: [],
    preferred,
  };
}

t.test('chooseCluster prefers a name, then local clusters, and never guesses', async (t) => {
  t.equal(chooseCluster(among(['shop.boot', 'shop'], 'shop'), undefined, false), 'shop.boot');
  t.equal(chooseCluster(among(['shop.boot', 'shop']), 'shop', false), 'shop');
  t.equal(chooseCluster(among(['a.boot', 'b.trivet'], 'b.trivet'), undefined, false), 'b.trivet');
  t.equal(chooseCluster(among(['a', 'b'], 'b'), undefined, true), 'b');
  for (const names of [
    ['a.boot', 'b.trivet', 'shop'],
    ['a', 'b'],
  ])
    t.throws(() => chooseCluster(among(names, 'shop'), undefined, true), { exitCode: 2, message: /several/ });
  t.throws(() => chooseCluster(among(['shop.boot']), 'shop', true), { message: /Use one of: shop\.boot/ });
});

t.test('a change of a site needs its name, even if the site is the default', async (t) => {
  t.throws(() => chooseCluster(among(['shop'], 'shop'), undefined, false), {
    exitCode: 2,
    message: /add --cluster shop$/,
  });
  const reads = (line: string, options = {}): boolean => {
    const [name, ...args] = line.split(' ');
    return new Input(
      args,
      options,
      deviceCommands.find((one) => one.name === name),
    ).isReading;
  };
  t.strictSame(
    ['image', 'image load a', 'kv get a', 'kv del a', 'reboot', 'new'].filter((line) => reads(line)),
    ['image', 'kv get a'],
  );
  t.ok(reads('kubeconfig'));
  t.notOk(reads('kubeconfig', { revoke: 'grace' }));
});
