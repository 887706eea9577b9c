/** The commands for addons. Their help comes from the descriptions of the addons. */
import { addons } from '../../config/addons/list.ts';
import type { Command } from '../words/command.ts';
import { withRule } from '../words/option-rules.ts';
import { agentOf, nodeOptions, nodeOptionsUnless } from './reach-node.ts';

const json = ['--json', 'Print JSON'] as const;
const timeout = ['--timeout <seconds>', 'How long to wait until all nodes have followed', 30] as const;
const all = Object.entries(addons);

export const addonCommands: readonly Command[] = [
  {
    name: 'addons',
    group: 'applications',
    onlyReads: true,
    summary: 'Show the state of each addon, and what it waits for',
    options: [json, ...nodeOptions],
    examples: ['trivet addons --server 192.0.2.11'],
    place: 'node',
    run: async (input) => (await import('../addons.ts')).addonsCommand(agentOf(input), input),
  },
  {
    name: 'enable',
    group: 'applications',
    takes: '<addon>',
    summary: 'Switch an addon on in the whole cluster, or change its settings',
    details: 'Settings that you do not name keep their values.',
    operations: Object.fromEntries(all.map(([name, { summary }]) => [name, summary])),
    options: [
      ['--set <key=value>', 'A setting; can be repeated. Lists have commas, and KEY=@FILE reads a file'],
      ['--unset <key>', 'Return a setting to its value in the recipe, or to its default; can be repeated'],
      timeout,
      json,
      ...nodeOptions,
    ],
    settings: Object.fromEntries(all.map(([name, { settings }]) => [name, settings])),
    examples: all.map(([, { example }]) => example),
    place: 'node',
    run: async (input) => (await import('../addons.ts')).enableCommand(agentOf(input), input),
  },
  {
    name: 'disable',
    group: 'applications',
    takes: '<addon>',
    summary: 'Switch an addon off in the whole cluster',
    details: 'Your objects and volumes, the addon’s settings and its data are kept.',
    operations: Object.fromEntries(
      all.map(([name, { data }]) => [
        name,
        `Switch ${name} off${data ? `. --delete-data deletes ${data}` : ''}`,
      ]),
    ),
    options: [['--delete-data', 'Also delete the addon’s data'], timeout, json, ...nodeOptions],
    examples: ['trivet disable certificates --server 192.0.2.11'],
    place: 'node',
    run: async (input) => (await import('../addons.ts')).disableCommand(agentOf(input), input),
  },
  {
    name: 'dashboard',
    group: 'diagnosis',
    onlyReads: { without: ['grafana'] },
    summary: 'Open the dashboard, and print a sign-in link with its QR code',
    details:
      'A link works once, within five minutes, on the node that has issued it. If the command finds no node, it uses kubectl, and the link has the rights of your kubeconfig.',
    options: [
      ['--user <name>', 'Give the link only the rights of this Kubernetes user'],
      withRule(['--group <name>', 'A group of that user; can be repeated'], { needs: ['--user'] }),
      ['--address <host>', 'The HOST or HOST:PORT at which the browser reaches the node'],
      ['--print', 'Do not open a browser'],
      withRule(['--kubeconfig <file>', 'Ask with this kubeconfig, instead of the operator’s key'], {
        excludes: ['--server', '--socket', '--node', '--cluster'],
      }),
      withRule(['--context <name>', 'Ask with this context of the kubeconfig'], {
        excludes: ['--server', '--socket', '--node', '--cluster'],
      }),
      withRule(['--grafana', 'Print a data source for Grafana instead; needs only the addon monitoring'], {
        excludes: ['--user', '--address', '--kubeconfig', '--context', '--json'],
      }),
      json,
      ...nodeOptionsUnless(['--kubeconfig', '--context']),
    ],
    examples: [
      'trivet dashboard --server 192.0.2.11',
      'trivet dashboard --server 192.0.2.11 --user alice --print',
      'trivet dashboard --server 192.0.2.11 --grafana',
    ],
    place: 'node',
    run: async (input) => (await import('../dashboard.ts')).dashboardCommand(agentOf(input), input),
  },
  {
    name: 'site-ca',
    group: 'applications',
    onlyReads: true,
    summary: 'Print the CA of the site, which devices must trust for HTTPS',
    options: nodeOptions,
    examples: ['trivet site-ca --server 192.0.2.11'],
    place: 'node',
    run: async (input) => {
      const { askAgent } = await import('../../admin/client.ts');
      process.stdout.write((await askAgent(agentOf(input), 'certificates.ca')).certificate);
    },
  },
  {
    name: 'alerts',
    group: 'diagnosis',
    onlyReads: ['', 'list'],
    takes: '[operation]',
    summary: 'Show the alerts that are firing, or send a test',
    operations: { list: 'Show the alerts that are firing', test: 'Send a test to each receiver' },
    options: [json, ...nodeOptions],
    examples: ['trivet alerts test --server 192.0.2.11'],
    place: 'node',
    run: async (input) => (await import('../alerts.ts')).alertsCommand(agentOf(input), input),
  },
];
