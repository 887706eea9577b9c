/** Checks the rules for options in the tables of all commands, through the real parser. */
import { cac } from 'cac';
import t from 'tap';
import { deviceCommands } from '../../runtime/cli/commands/device-commands.ts';
import { addCommands } from '../../runtime/cli/words/add-commands.ts';
import type { Input } from '../../runtime/cli/words/command.ts';
import { formatCommandHelp } from '../../runtime/cli/words/help.ts';
import { flagOf, operationName } from '../../runtime/cli/words/operations.ts';
import { parseWords } from '../../runtime/cli/words/parse-words.ts';
import { builderCommands } from './builder-commands.ts';
import { localClusterCommands } from './local-cluster-commands.ts';

const commands = [...deviceCommands, ...builderCommands, ...localClusterCommands];

function parse(line: string): Input {
  const cli = cac('trivet');
  addCommands(
    cli,
    commands.map((command) => ({ ...command, run: (input) => input })),
  );
  parseWords(cli, ['node', 'trivet', ...line.split(' ')]);
  return cli.runMatchedCommand();
}

t.test('an option is refused where ignoring it would give a wrong result', async (t) => {
  for (const [line, message] of [
    ['kubeconfig --role view --out viewer.kc', /^--role needs --user\. See: trivet kubeconfig --help$/],
    ['kubeconfig --revoke grace --role edit', /--role needs --user/],
    ['restore shop.backup --namespace shop --as rehearsal', /--as needs --claim/],
    ['logs -f -p', /--previous cannot be combined with --follow/],
    ['kv get a --revision 3', /only for "kv watch"/],
    ['kv del a --revision 3', /only for "kv watch"/],
    ['update now --no-restart', /only for "update install"/],
    ['update install --all', /--all needs FILE/],
    ['keys replace index --development', /only for "keys show"/],
    ['operators list --role read', /only for "operators add"/],
    ['restore a.backup --from /srv', /cannot be combined with FILE/],
    ['fleet image remove a --dry-run', /needs "image prune"/],
    ['fleet rotate site-key oslo --out x', /needs .* or --by-hand/],
    ['publish updates --pause --resume', /--resume cannot be combined with --pause/],
  ] as const)
    t.throws(() => parse(line), { message, exitCode: 2 }, line);
});

t.test('an option without an effect is refused, and one with an effect is accepted', async (t) => {
  for (const line of [
    'status --timeout 300',
    'status --socket /s --server a',
    'kubeconfig --force',
    'token list --ttl 1h',
    'kv put a b --prefix',
    'update install a --json',
    'update status --no-restart',
    'restore a --check --confirm shop',
    'operators key --server a',
    'recipe check a --extends b',
    'factory verify a --count 3',
    'factory batch a --first 3',
    'fleet apply --pause --force',
  ])
    t.throws(() => parse(line), { message: /--[\w-]+.*\. See: trivet .* --help$/, exitCode: 2 }, line);
  for (const line of [
    'status',
    'token list',
    'update now',
    'kubeconfig --user grace --role edit',
    'kubeconfig --merge=false --out a',
    'operators key --keys a',
    'volumes --node a',
    'backups --from /srv',
    'update rollback --force',
    'config collect --timeout 5',
    'fleet rotate site-key oslo --by-hand --out x',
  ])
    t.doesNotThrow(() => parse(line), line);
  t.equal(parse('kubeconfig --user grace').text('role'), 'view', 'defaults still apply');
});

t.test('the help shows the rules', async (t) => {
  const help = formatCommandHelp(commands.find(({ name }) => name === 'kubeconfig')!).replace(/\s+/g, ' ');
  t.match(help, /ClusterRole \(needs --user; default: view\)/);
  t.match(help, /not with --user, --revoke, --out or --merge/);
});

t.test('each rule names options, arguments and operations that its command has', async (t) => {
  const unknown = commands.flatMap(
    ({ name, takes = '', options, internalOptions = [], operations, internalOperations }) => {
      const all = [...options, ...internalOptions];
      const known = [
        '',
        ...all.map(flagOf),
        ...takes.toUpperCase().split(/[^\w-]/),
        ...Object.keys({ ...operations, ...internalOperations }).map(operationName),
      ];
      return all
        .flatMap(([, , , only = [], rule = {}]) => [
          ...only,
          ...Object.values(rule).filter(Array.isArray).flat(),
        ])
        .flatMap((term) => (known.includes(operationName(term)) ? [] : `${name}: ${term}`));
    },
  );
  t.strictSame(unknown, []);
});
