/** Scripts, recipes and configurations that were written for a released version must keep working. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import * as z from 'zod';
import { deviceCommands } from '../../runtime/cli/commands/device-commands.ts';
import { configSchema } from '../../runtime/config/schema.ts';
import { recipeFields } from '../builder/recipe/schema.ts';
import { builderCommands } from '../cli/builder-commands.ts';

const lines = readFileSync(path.join(import.meta.dirname, 'testing/interface-0.5.0.txt'), 'utf8').split('\n');

/** The words of the lines that begin with `kind`. */
function released(kind: 'command' | 'recipe' | 'setting'): string[][] {
  return lines.filter((line) => line.startsWith(`${kind} `)).map((line) => line.split(' ').slice(1));
}

interface Field {
  readonly properties?: Readonly<Record<string, Field>>;
  readonly items?: Field;
  readonly anyOf?: readonly Field[];
  readonly oneOf?: readonly Field[];
}

/** The names of a field and of all fields below it, such as `network.interfaces[].name`. */
function namesOf({ properties = {}, items, anyOf = [], oneOf = [] }: Field, name: string): string[] {
  return [
    name,
    ...Object.entries(properties).flatMap(([key, field]) =>
      namesOf(field, name === '' ? key : `${name}.${key}`),
    ),
    ...(items === undefined ? [] : namesOf(items, `${name}[]`)),
    ...[...anyOf, ...oneOf].flatMap((field) => namesOf(field, name)),
  ];
}

t.test('every released command still has all of its options', async (t) => {
  t.equal(released('command').length, 58);
  for (const [name = '', ...options] of released('command')) {
    const command = [...builderCommands, ...deviceCommands].find((one) => one.name === name);
    t.ok(command, name);
    const present = [...(command?.options ?? []), ...(command?.internalOptions ?? [])].map(([flags]) =>
      flags.replace(/^-\w, /, '').replace(/ <.*/, '='),
    );
    t.same(
      options.filter((option) => !present.includes(option)),
      [],
      `the options of ${name}`,
    );
  }
});

t.test('recipes and configurations still have all released fields', async (t) => {
  for (const [kind, schema] of [
    ['recipe', recipeFields],
    ['setting', configSchema],
  ] as const) {
    const present = namesOf(z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }) as Field, '');
    const fields = released(kind).flat();
    t.ok(fields.length > 50);
    t.same(
      fields.filter((field) => !present.includes(field)),
      [],
      `${fields.length} fields of a ${kind}`,
    );
  }
});
