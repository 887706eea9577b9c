import { cac } from 'cac';
import t from 'tap';
import { parseWords } from './parse-words.ts';

function parse(...words: string[]) {
  const cli = cac('trivet');
  cli.command('kv <operation> [...args]').option('--json', '').option('--token <token>', '');
  cli.option('-v, --version', '');
  parseWords(cli, ['node', 'trivet', ...words]);
  const { '--': _, ...options } = cli.options;
  return { command: cli.matchedCommand?.name, args: cli.args, options };
}

t.test('parseWords keeps every word as it was typed', async (t) => {
  const odd = [
    '007',
    '1e3',
    '0x10',
    '1.10',
    '',
    ' ',
    '-',
    '- {schedulerName: a}',
    '---\na: b',
    'true',
    'false',
    'Infinity',
    '٣',
    '9007199254740993',
  ];
  for (const word of odd) {
    t.same(parse('kv', 'put', word, 'x').args, ['put', word, 'x']);
    t.same(parse('kv', 'put', 'x', word).args, ['put', 'x', word]);
    const afterFlag = parse('kv', 'put', '--json', word, 'x');
    t.same(afterFlag, { command: 'kv', args: ['put', word, 'x'], options: { json: true } }, `--json ${word}`);
    t.same(parse('kv', 'get', '--token', word, 'x').options, { token: word }, `--token ${word}`);
    t.same(parse('kv', 'get', `--token=${word}`, 'x'), {
      command: 'kv',
      args: ['get', 'x'],
      options: { token: word },
    });
  }
  t.same(parse('kv', '--token', '1', '--token', '02').options, { token: ['1', '02'] });
});

t.test('parseWords takes everything after "--" as arguments, and accepts flags with a value', async (t) => {
  t.same(parse('kv', 'put', '--json', '--', '--key', '-5').args, ['put', '--key', '-5']);
  t.same(parse('kv', 'get', '--json=false', 'x').options, { json: false });
  t.same(parse('-v').options, { v: true, version: true });
  t.equal(parse('--json', 'kv', 'get').command, 'kv');
});

t.test('parseWords leaves the options after the first word of a command to that command', async (t) => {
  const read = (line: string) => {
    const cli = cac('trivet');
    cli.command('exec <service> <...command>').option('-T, --plain', '').option('-e, --env <text>', '');
    parseWords(cli, ['node', 'trivet', 'exec', ...line.split(' ')]);
    return `${cli.args.join(' ')} | ${cli.options.env}`;
  };
  t.equal(read('-T -e a db psql -e b -- c'), 'db psql -e b -- c | a');
  t.equal(read('db --env a psql --help'), 'db psql --help | a');
  t.equal(read('db -- -e 007'), 'db -e 007 | undefined');
});
