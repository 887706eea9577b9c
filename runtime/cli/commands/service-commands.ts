/** The commands for the application's services, with the names that Docker Compose has for them. */

import type { ApiAccess } from '../../cluster/operator/api-request.ts';
import type { Command, Input, Option } from '../words/command.ts';
import { usageError } from '../words/command-error.ts';
import { withRule } from '../words/option-rules.ts';
import { remoteOf, remoteOptions } from './reach-node.ts';

type Remote = typeof import('../remote.ts');

export async function withSite(input: Input, work: (remote: Remote, api: ApiAccess) => Promise<void>) {
  const site = remoteOf(input);
  if (site === null)
    throw usageError(`trivet ${input.command.name} needs --server ADDRESS to find a site’s services.`);
  const remote = await import('../remote.ts');
  await remote.withApi(site, (api) => work(remote, api));
}

const common = { group: 'services', place: 'workstation' } as const;
const terminalOptions: readonly Option[] = [
  ['-T, --without-terminal', 'Give the program no terminal, even if this command has one'],
  withRule(['-t, --tty', 'Give the program a terminal if this command has one, which is the default'], {
    excludes: ['--without-terminal'],
  }),
  ['-i, --interactive', 'Pass the input on to the program, which is the default'],
];
const passesOn = 'Options come before the command. Input, output and exit code are those of the program.';

const changes = {
  stop: {
    summary: 'Stop services, until "trivet start"',
    details: 'They stay stopped through releases and power cuts, and keep their files.',
  },
  start: { summary: 'Start services that were stopped, or have finished' },
  restart: { summary: 'Restart services in their containers' },
};

export const serviceCommands: readonly Command[] = [
  {
    ...common,
    name: 'ps',
    onlyReads: true,
    takes: '[...services]',
    summary: 'Show the services with their state, machine and ports',
    options: [['--json', 'Print JSON'], ...remoteOptions],
    examples: ['trivet ps', 'trivet ps web --server 192.0.2.11'],
    run: (input) => withSite(input, ({ psCommand }, api) => psCommand(api, input.args, input.flag('json'))),
  },
  {
    ...common,
    name: 'exec',
    takes: '<service> <...command>',
    summary: 'Run a program in the container of a running service',
    details: passesOn,
    options: [
      ...terminalOptions,
      ['--index <number>', 'The replica, counted from the oldest', 1],
      ...remoteOptions,
    ],
    examples: ['trivet exec web sh', 'trivet exec --server 192.0.2.11 db psql -U shop'],
    run: (input) => {
      const [name = '', ...command] = input.args;
      const options = {
        command,
        index: input.count('index', 1),
        allowsTerminal: !input.flag('withoutTerminal'),
      };
      return withSite(input, ({ execCommand }, api) => execCommand(api, name, options));
    },
  },
  {
    ...common,
    name: 'run',
    takes: '<service> [...command]',
    summary: 'Run a command in a new container of a service, with its volumes and variables',
    details: `The container runs beside the service, gets no visitors, and is removed afterwards. ${passesOn}`,
    options: [
      ...terminalOptions,
      ['--entrypoint <program>', 'Start this program in place of the service’s entry point'],
      ['-e, --env <name=value>', 'Set a variable; may be repeated'],
      ['-u, --user <uid[:gid]>', 'Run as the user with this number'],
      ['--rm', 'Remove the container afterwards, which is the default'],
      ...remoteOptions,
    ],
    examples: ['trivet run web ./manage.py createsuperuser', 'trivet run --entrypoint sh db'],
    run: (input) => {
      const [name = '', ...command] = input.args;
      const options = {
        command,
        entrypoint: input.text('entrypoint'),
        variables: input.texts('env').map(readVariable),
        user: readUser(input.text('user')),
        allowsTerminal: !input.flag('withoutTerminal'),
      };
      if (options.entrypoint === '') throw usageError('--entrypoint is empty: name the program there.');
      return withSite(input, ({ runCommand }, api) => runCommand(api, name, options));
    },
  },
  ...(['stop', 'start', 'restart'] as const).map(
    (name): Command => ({
      ...common,
      ...changes[name],
      name,
      takes: '<...services>',
      options: [['--timeout <seconds>', 'How long to wait for the result', 360], ...remoteOptions],
      examples: [`trivet ${name} web worker`],
      run: (input) => {
        const seconds = input.count('timeout', 0);
        return withSite(input, ({ changeServices }, api) => changeServices(api, name, input.args, seconds));
      },
    }),
  ),
];

/** As in Docker, a name alone takes the shell's value. */
function readVariable(text: string) {
  const [name = '', value = process.env[name]] = text.split(/=(.*)/s);
  if (name === '' || value === undefined)
    throw usageError('--env needs NAME=VALUE, or the name of a variable that is set.');
  return { name, value };
}

function readUser(text: string | undefined) {
  if (text === undefined) return {};
  const [, user, group] = /^(\d{1,9})(?::(\d{1,9}))?$/.exec(text.replaceAll('root', '0')) ?? [];
  if (user === undefined) throw usageError(`--user ${text}: write the user’s number, as UID or UID:GID.`);
  return { runAsUser: Number(user), ...(group !== undefined && { runAsGroup: Number(group) }) };
}
