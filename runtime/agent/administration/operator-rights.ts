/** The requests that limited operators may send. Every request that is not listed needs the role `full`. */

import type { AdminMethod, UncheckedParams } from '../../admin/methods.ts';
import { type AdminCall, AdminRefusal } from '../../admin/server.ts';
import { redact } from '../../base/logging/redact.ts';
import { type OperatorRole, operatorRoles } from '../../config/team.ts';

type Rules = { readonly [Method in AdminMethod]?: (params: UncheckedParams) => boolean };

const always = (): boolean => true;
const listing = ({ action }: UncheckedParams): boolean => action === 'list' || action === 'status';

const reading: Rules = {
  ping: always,
  status: always,
  'status.singlePoints': always,
  // Depending on its policy, the audit log contains Secrets.
  logs: ({ unit }) => unit !== 'audit',
  // Applications can write anything into their logs.
  'support.report': ({ part }) => part !== 'failures',
  'node.info': always,
  'node.formation': always,
  'nodes.enrolment': listing,
  token: listing,
  vouchers: listing,
  settings: listing,
  team: listing,
  ca: listing,
  'api-keys': listing,
  'config.show': always,
  'system.services': always,
  'update.status': always,
  'update.rollout': listing,
  'update.release': listing,
  addons: always,
  'alerts.list': always,
  'backups.list': always,
  'backups.show': always,
  'backups.status': always,
  'certificates.ca': always,
  'devices.list': always,
  'images.list': always,
  'remote-access.status': always,
  'volumes.list': always,
  'volumes.stored': always,
  'dashboard.links': ({ user }) => user === undefined,
};

const saving: Rules = {
  // With a password of their own, the operator could open the keys that sign tokens.
  'backup.open': ({ password }) => password === undefined,
  'backup.piece': always,
  'backup.close': always,
  'backup.volumes': always,
  'backup.answer': always,
  'backups.run': always,
  'backups.check': always,
};

/** These answers contain settings or messages, in which a URL can be a credential. */
const redacted: readonly string[] = [
  'settings',
  'config.show',
  'addons',
  'logs',
  'support.report',
  'alerts.list',
  'update.rollout',
  'update.release',
];

export function roleNeededFor({ method, params }: Pick<AdminCall, 'method' | 'params'>): OperatorRole {
  const allows = (rules: Rules) => Object.hasOwn(rules, method) && rules[method as AdminMethod]?.(params);
  if (allows(reading)) return 'read';
  return allows(saving) ? 'backup' : 'full';
}

/** Answers a request within the caller's role. Rejects with `AdminRefusal`. */
export async function withinRole(call: AdminCall, answer: () => Promise<unknown>): Promise<unknown> {
  const { role = 'full', operator, method } = call;
  if (role === 'full') return await answer();
  const needed = roleNeededFor(call);
  if ((operatorRoles as readonly string[]).indexOf(role) < operatorRoles.indexOf(needed))
    throw new AdminRefusal(
      'forbidden',
      `This request needs the role ${needed}, but the operator ${operator} has the role ${role}. Ask a full operator: trivet operators lists them.`,
    );
  const result = await answer();
  return redacted.includes(method) ? JSON.parse(JSON.stringify(result, redactText)) : result;
}

function redactText(_name: string, value: unknown): unknown {
  return typeof value === 'string' ? redact(value) : value;
}
