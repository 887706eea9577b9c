/** `trivet kv get|put|del|watch`: reads and changes the datastore, for people and tests. */

import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import type { AdminClient, AgentAddress } from '../admin/client.ts';
import type { KeyEvent } from '../admin/protocol.ts';
import { writeUnfiltered } from '../base/terminal-output.ts';
import { openAgent } from './open-agent.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

const operations: Record<string, (client: AdminClient, key: string, input: Input) => Promise<void>> = {
  get: getKeys,
  put: putKey,
  del: deleteKeys,
  watch: watchKeys,
};

export async function kvCommand(agent: AgentAddress, input: Input): Promise<void> {
  const [operation = '', ...args] = input.args;
  // A wrong revision is a usage error, also if no agent answers.
  input.countIfGiven('revision', 1);
  const run = Object.hasOwn(operations, operation) ? operations[operation] : undefined;
  if (!run) throw usageError(`kv has no operation "${operation}": use get, put, del or watch.`);
  const wanted = operation === 'put' ? ['KEY', 'VALUE'] : ['KEY'];
  if (args.length !== wanted.length) throw usageError(`Usage: trivet kv ${operation} ${wanted.join(' ')}`);
  using client = await openAgent(agent);
  await run(client, args[0]!, input);
}

async function getKeys(client: AdminClient, key: string, input: Input): Promise<void> {
  const { items, revision } = await client.request('kv.get', { key, prefix: input.flag('prefix') });
  if (input.flag('json')) {
    process.stdout.write(`${JSON.stringify({ revision, items }, null, 2)}\n`);
  } else if (input.flag('prefix')) {
    for (const item of items) printStored(`${item.key}\n${item.value}\n`);
  } else if (items[0]) {
    printStored(`${items[0].value}\n`);
  }
  if (!input.flag('prefix') && items.length === 0)
    throw new CommandError(`There is no key "${key}" (revision ${revision}).`);
}

/** A script gets the values exactly as they are stored. */
function printStored(text: string): void {
  if (process.stdout.isTTY) process.stdout.write(text);
  else writeUnfiltered(process.stdout, text);
}

async function putKey(client: AdminClient, key: string, input: Input): Promise<void> {
  const [, , value = ''] = input.args;
  // "-" reads the value from standard input, as other tools do.
  const content = value === '-' ? readText() : value;
  const result = await client.request('kv.put', { key, value: content });
  process.stdout.write(input.flag('json') ? `${JSON.stringify(result)}\n` : `revision ${result.revision}\n`);
}

function readText(): string {
  const bytes = readFileSync(0);
  if (isUtf8(bytes)) return bytes.toString('utf8');
  throw new CommandError(
    'The value on standard input is not text in UTF-8, so it would be stored with wrong characters. Convert it first, for example with iconv.',
  );
}

async function deleteKeys(client: AdminClient, key: string, input: Input): Promise<void> {
  const result = await client.request('kv.del', { key, prefix: input.flag('prefix') });
  const keys = `${result.deleted} key${result.deleted === 1 ? '' : 's'}`;
  process.stdout.write(
    input.flag('json') ? `${JSON.stringify(result)}\n` : `deleted ${keys}, revision ${result.revision}\n`,
  );
}

async function watchKeys(client: AdminClient, key: string, input: Input): Promise<void> {
  const onEvent = (event: KeyEvent): void => {
    printStored(input.flag('json') ? `${JSON.stringify(event)}\n` : formatWatchEvent(event));
  };
  const params = { key, prefix: input.flag('prefix'), revision: input.countIfGiven('revision', 1) };
  // Stop when the reader closes the pipe. Otherwise `kv watch … | head -1` would never end.
  const readerGone = new Promise<void>((resolve) => process.stdout.once('error', () => resolve()));
  await Promise.race([client.request('kv.watch', params, { timeoutMilliseconds: 0, onEvent }), readerGone]);
}

function formatWatchEvent(event: KeyEvent): string {
  const value = event.type === 'put' ? ` ${event.value}` : '';
  return `${event.revision} ${event.type} ${event.key}${value}\n`;
}
