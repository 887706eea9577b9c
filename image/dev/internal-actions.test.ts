import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { cac } from 'cac';
import t from 'tap';
import { addCommands } from '../../runtime/cli/words/add-commands.ts';
import type { Input } from '../../runtime/cli/words/command.ts';
import { writeCompletion } from '../../runtime/cli/words/completion.ts';
import { formatCommandHelp } from '../../runtime/cli/words/help.ts';
import { parseWords } from '../../runtime/cli/words/parse-words.ts';
import { configSchema } from '../../runtime/config/schema.ts';
import { allCommands, formatReference } from './command-reference.ts';
import { referencePages } from './references.ts';

const internalWords = {
  config: /collect|forget|machine\.yaml|ready|timeout/,
  update: /(?<!--|-l |, to )confirm|boot-loader|receive/,
  'recovery-key': /make/,
};

/** Returns what the command would get from the parser. */
function parse(line: string): Input {
  const cli = cac('trivet');
  addCommands(
    cli,
    allCommands.map((command) => ({ ...command, run: (input: Input) => input })),
  );
  parseWords(cli, ['node', 'trivet', ...line.split(' ')]);
  return cli.runMatchedCommand();
}

t.test('help, completion and reference leave out internal actions', async (t) => {
  for (const [name, words] of Object.entries(internalWords)) {
    const command = allCommands.find((one) => one.name === name)!;
    const texts = [
      formatCommandHelp(command),
      formatReference()
        .split('### ')
        .find((section) => section.startsWith(`${name}\n`))!,
      ...(['bash', 'zsh', 'fish'] as const).map((shell) => writeCompletion(shell, [command])),
    ];
    for (const text of texts) t.equal(text.match(words), null, name);
  }
});

t.test('the parser accepts internal actions, as the units of the image start them', async (t) => {
  const lines = globSync(path.join(import.meta.dirname, '../builder/units/system/*.service')).flatMap(
    (file) => readFileSync(file, 'utf8').match(/(?<=^ExecStart=\/usr\/bin\/trivet ).*/gm) ?? [],
  );
  t.ok(lines.includes('update confirm'));
  for (const line of lines) t.ok(parse(line), line);
  t.equal(parse('recovery-key --make').flag('make'), true);
  t.equal(parse('config collect').count('timeout', 1), 30);
  t.equal(parse('config ready --timeout 60').count('timeout', 1), 60);
});

t.test('internal settings are accepted, but not listed', async (t) => {
  t.equal(configSchema.shape.containers.parse({ engine: '/run/a.sock' }).engine, '/run/a.sock');
  for (const [file, page] of Object.entries(referencePages)) t.notMatch(page(), /`containers[.`]/, file);
});
