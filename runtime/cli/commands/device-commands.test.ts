import { cac } from 'cac';
import t from 'tap';
import { addCommands } from '../words/add-commands.ts';
import type { Command } from '../words/command.ts';
import { Input } from '../words/command.ts';
import { parseWords } from '../words/parse-words.ts';
import { deviceCommands } from './device-commands.ts';
import { remoteOf } from './reach-node.ts';

t.test(
  'every user-facing command has a one-line summary, and examples that the parser accepts',
  async (t) => {
    const quiet: Command[] = deviceCommands.map((command) => ({ ...command, run: () => {} }));
    for (const { name, summary, examples, isInternal } of deviceCommands) {
      t.match(summary, /^[A-Z].*[^.]$/, name);
      t.ok(isInternal === true || examples.length > 0, `${name} has an example`);
      for (const example of examples) {
        const cli = cac('trivet');
        addCommands(cli, quiet);
        parseWords(cli, ['node', ...example.split(' ')]);
        t.equal(cli.matchedCommand?.name, name, example);
        t.doesNotThrow(() => cli.runMatchedCommand(), example);
      }
    }
  },
);

t.test('a command finds its node by --server, --socket or TRIVET_SERVER', async (t) => {
  const environment = { TRIVET_SERVER: 'elsewhere' };
  t.equal(remoteOf(new Input([], {}), {}, true), null);
  t.match(remoteOf(new Input([], {}), environment), { server: 'elsewhere' });
  t.match(remoteOf(new Input([], { server: 'here' }), environment), { server: 'here' });
  t.equal(remoteOf(new Input([], { socket: '/s' }), environment), null, '--socket wins over the variable');
  t.throws(() => remoteOf(new Input([], { cluster: 'x', socket: '/s' }), {}), { message: /add --server/ });
});

t.test('TRIVET_SERVER and an installed agent come before clusters that are not named', async (t) => {
  const keys = t.testdir({ 'known-clusters': { 'shop.json': '' } });
  const find = (options: Record<string, string>, server: string, isNode: boolean) =>
    remoteOf(new Input([], options), { TRIVET_SERVER: server }, isNode);
  t.hasStrict(find({ keys }, '', false), { server: undefined, keys });
  t.throws(() => find({ keys }, '', true), { message: /add --server/ });
  t.hasStrict(find({ cluster: 'shop' }, '', true), { server: undefined, cluster: 'shop' });
  t.hasStrict(find({ cluster: 'shop' }, 'there', true), { server: 'there', cluster: 'shop' });
  t.hasStrict(find({ cluster: 'shop.boot' }, 'there', false), { server: undefined });
});
