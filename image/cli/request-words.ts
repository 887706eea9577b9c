/** Reads a request from the command line. All functions throw a `BuildError` for wrong usage. */
import { maxOpenMinutes, usualOpenMinutes } from '../../runtime/admin/remote-access.ts';
import { openCopies } from '../../runtime/cli/backup/open-repository.ts';
import type { Input } from '../../runtime/cli/words/command.ts';
import {
  maxStayMinutes,
  type Parameters,
  parametersSchema,
} from '../../runtime/components/fleet/format/requests.ts';
import { BuildError } from '../base/build-error.ts';
import type { WaitOptions } from '../fleet/sites/requests/await-answer.ts';
import { printableLines } from '../fleet/status/printable.ts';

const siteActions = [
  'support-bundle',
  'restart',
  'backup',
  'update',
  'pin',
  'unpin',
  'rollback',
  'restore',
  'start-empty',
  'open',
  'close',
];
const maxHours = 24 * 90;
const wrong = (text: string) => new BuildError('usage', text);

/** For `trivet fleet request`. */
export function readSiteRequest(input: Input, [action = '', value]: readonly string[]): WaitOptions {
  if (!siteActions.includes(action))
    throw wrong(`There is no request "${action}": use ${siteActions.join(', ')}.`);
  if (input.flag('force') && !['restart', 'update', 'rollback', 'restore'].includes(action))
    throw wrong(`The request ${action} needs no --force.`);
  if (input.flag('keys') && action !== 'restore') throw wrong(`The request ${action} needs no --keys.`);
  if (action === 'pin') return readOptions(input, action, { version: value ?? '' });
  if (action === 'rollback') return readOptions(input, action, { list: value });
  if (action === 'restore') {
    const options = readOptions(input, action, { backup: value });
    return { ...options, openCopies: (copies) => openCopies(copies, input) };
  }
  if (action === 'open') return readOpenRequest(input, value, 'The minutes');
  if (value === undefined) return readOptions(input, action, {});
  throw wrong(
    action === 'restart'
      ? 'Name a machine with --machine. For a workload, use: trivet fleet restart SITE deploy/NAME'
      : `The request ${action} takes no value: leave out "${value}".`,
  );
}

/** For remote access. @param field names the minutes in a message */
export function readOpenRequest(input: Input, text: string | undefined, field: string): WaitOptions {
  const minutes = text === undefined ? usualOpenMinutes : Number(/^\d+$/.exec(text));
  if (minutes >= 1 && minutes <= maxOpenMinutes) return readOptions(input, 'open', { minutes });
  throw wrong(`${field} must be a whole number from 1 to ${maxOpenMinutes}.`);
}

/** For the requests that name objects, as `KIND/NAME` or as `KIND NAME`. */
export function readObjectRequest(input: Input, action: string, words: readonly string[]): WaitOptions {
  const steps = words.flatMap((word) => word.split('/'));
  const [kind, name, ...more] = action === 'logs' && steps.length === 1 ? ['pod', ...steps] : steps;
  if (more.length > 0 || (name === undefined && action !== 'get'))
    throw wrong('Name one object as KIND/NAME, such as deploy/till.');
  const [namespace, selector, output, container, tail] = [
    'namespace',
    'selector',
    'output',
    'container',
    'tail',
  ].map((key) => input.text(key));
  const [allNamespaces, previous, timestamps] = ['allNamespaces', 'previous', 'timestamps'].map(
    (key) => input.flag(key) || undefined,
  );
  if (name !== undefined && (allNamespaces || selector))
    throw wrong('-A and -l are for lists: leave out the name.');
  const ofLogs = { container, previous, timestamps, tail: tail && Number(tail) };
  return readOptions(input, action, { kind, name, namespace, selector, output, allNamespaces, ...ofLogs });
}

/** For `trivet fleet secret`. */
export function readSecretRequest(input: Input, [word = '']: readonly string[]): WaitOptions {
  const [name, key, ...more] = word.split('/');
  if (more.length > 0)
    throw wrong('Name the value as SECRET/KEY, such as db/password, and its namespace with -n.');
  return readOptions(input, 'secret', { kind: 'secret', name, key, namespace: input.text('namespace') });
}

function readOptions(input: Input, action: string, parameters: object): WaitOptions {
  const number = (name: string, min: number, max: number): number | undefined => {
    const text = input.text(name);
    if (text === undefined) return undefined;
    if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
    throw wrong(`--${name} must be a whole number from ${min} to ${max}.`);
  };
  return {
    action,
    parameters: checkParameters(parameters),
    operator: (process.env.USER || 'operator').slice(0, 63),
    force: input.flag('force'),
    replace: input.flag('replace'),
    machine: input.text('machine'),
    hours: number('hours', 1, maxHours) ?? (['restart-workload', 'open'].includes(action) ? 1 : 24),
    stayMinutes: number('stay', 0, maxStayMinutes) ?? 10,
    timeoutSeconds: number('timeout', 1, maxHours * 3_600),
    pollMilliseconds: 1_000,
    note: (text) => void process.stderr.write(printableLines([text])),
  };
}

function checkParameters(parameters: object): Parameters {
  const { data, error } = parametersSchema.safeParse(parameters);
  if (data) return data;
  const field = String(error.issues[0]?.path[0]);
  const isArgument = ['kind', 'name', 'key', 'version', 'list', 'backup'].includes(field);
  throw wrong(`${isArgument ? 'The ' : '--'}${field} ${error.issues[0]?.message}.`);
}
