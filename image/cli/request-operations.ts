/** The operations of `trivet fleet` that send a request to a site. */
import type { Option } from '../../runtime/cli/words/command.ts';
import { withRule } from '../../runtime/cli/words/option-rules.ts';
import { type FleetOperation, fleetOption } from './fleet-operation.ts';
import type { RequestOperation } from './requests.ts';

function runner(name: RequestOperation): FleetOperation['run'] {
  return async (input, args) => (await import('./requests.ts')).runRequestOperation(name, input, args);
}

const timeout: Option = [
  '--timeout <seconds>',
  'How long to wait for the answer (default: the site’s interval and ten minutes)',
];
const sending: readonly Option[] = [
  fleetOption,
  timeout,
  ['--stay <minutes>', 'How long the site then polls quickly (default: 10; at most 60)'],
  ['--replace', 'Replace a request that has no answer yet'],
];
const namespace: Option = ['-n, --namespace <name>', 'The namespace (default: default)'];
const ofObjects: readonly Option[] = [...sending, namespace];
const hours: Option = [
  '--hours <n>',
  'How long the request is valid (default: 24; 1 for a workload or to open)',
];

export const requestOperations: readonly FleetOperation[] = [
  {
    usage: 'logs SITE POD',
    summary: 'Print the log of a pod at a site, or of a workload such as deploy/NAME',
    options: [
      ...ofObjects,
      ['-c, --container <name>', 'The container (default: the first one)'],
      ['-p, --previous', 'The log from before the container’s last restart'],
      ['--tail <lines>', 'The number of lines from the end (default: 200)'],
      ['--timestamps', 'Begin each line with its time'],
    ],
    examples: ['trivet fleet logs oslo deploy/till -n shop'],
    run: runner('logs'),
  },
  {
    usage: 'get SITE KIND [NAME]',
    summary: 'List objects of a site, without the values of Secrets',
    options: [
      ...sending,
      withRule(namespace, { excludes: ['--all-namespaces'] }),
      ['-A, --all-namespaces', 'List all namespaces'],
      ['-l, --selector <labels>', 'Only objects with these labels'],
      ['-o, --output <format>', 'wide, yaml or json'],
    ],
    examples: ['trivet fleet get oslo pods -A'],
    run: runner('get'),
  },
  {
    usage: 'describe SITE KIND [NAME]',
    summary: 'Show one object of a site, with its pods and events',
    options: ofObjects,
    examples: ['trivet fleet describe oslo deploy till -n shop'],
    run: runner('describe'),
  },
  {
    usage: 'secret SITE SECRET/KEY',
    summary: 'Print a value that a site has generated, such as a password',
    options: ofObjects,
    examples: ['trivet fleet secret oslo db/password -n shop'],
    run: runner('secret'),
  },
  {
    usage: 'restart SITE KIND [NAME]',
    summary: 'Replace the pods of a workload at a site',
    options: [...ofObjects, hours],
    examples: ['trivet fleet restart oslo deploy till -n shop'],
    run: runner('restart'),
  },
  {
    usage: 'request SITE ACTION [VALUE]',
    summary:
      'Ask a site for: support-bundle, restart, backup, update, pin VERSION, unpin, rollback [ORIGIN], restore [BACKUP], start-empty, open [MINUTES], close',
    options: [
      ...sending.filter((option) => option !== timeout),
      withRule(timeout, { needs: ['--wait'] }),
      hours,
      ['--wait', 'Wait for the outcome'],
      ['--machine <name>', 'The machine (default, except for a restart: the one that reports)'],
      ['--keys <dir>', 'For a restore: the directory with your operator key, which opens the backups'],
      [
        '--force',
        'Restart at the cost of the quorum, retry a failed update, roll back after a Job, or restore a live copy',
      ],
    ],
    examples: ['trivet fleet request oslo restart --machine oslo-2'],
    run: runner('request'),
  },
  {
    usage: 'requests SITE',
    summary: 'List the recent requests of a site, with their signers and outcomes',
    options: [fleetOption],
    examples: ['trivet fleet requests oslo'],
    run: runner('requests'),
  },
  {
    usage: 'bundle SITE',
    summary: 'Fetch the support bundle that a site has sent',
    options: [fleetOption, ['--out <path>', 'A new file for the bundle']],
    examples: ['trivet fleet bundle oslo'],
    run: runner('bundle'),
  },
];
