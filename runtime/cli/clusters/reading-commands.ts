/**
 * The commands that change nothing, and so may use a remembered site without its name. A command or
 * operation that is missing here counts as a change.
 */
import type { Input } from '../words/command.ts';

const always = (): boolean => true;
/** The empty text stands for a command without an operation. */
const only =
  (...operations: readonly string[]) =>
  (input: Input): boolean =>
    operations.includes(input.args[0] ?? '');
const without =
  (...options: readonly string[]) =>
  (input: Input): boolean =>
    options.every((name) => input.text(name) === undefined);

export const readingCommands: Readonly<Record<string, (input: Input) => boolean>> = {
  status: always,
  addons: always,
  'site-ca': always,
  logs: always,
  ps: always,
  services: always,
  'check-hardware': always,
  devices: always,
  'support-bundle': always,
  nodes: only('', 'list'),
  operators: only('', 'list', 'key'),
  token: only('list'),
  vouchers: only('', 'list'),
  ca: only('status'),
  'api-keys': only('status'),
  'remote-access': only('', 'status', 'key'),
  alerts: only('', 'list'),
  config: only('', 'settings'),
  update: only('status'),
  volumes: only('', 'list'),
  image: only('', 'list'),
  backups: only('', 'list', 'show', 'status'),
  kv: only('get', 'watch'),
  kubeconfig: without('user', 'revoke'),
  dashboard: without('grafana'),
  'upgrade-kubernetes': without('confirm'),
};

export function isReading(input: Input): boolean {
  return readingCommands[input.command]?.(input) ?? false;
}
