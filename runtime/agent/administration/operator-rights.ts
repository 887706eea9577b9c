/** Limits operators to the methods of their roles. An unknown method needs the role `full`. */

import { type AdminCall, AdminRefusal } from '../../admin/server.ts';
import { redact } from '../../base/logging/redact.ts';
import { type OperatorRole, operatorRoles } from '../../config/team.ts';
import { findRow } from './find-row.ts';

export async function roleNeededFor({
  method,
  params,
}: Pick<AdminCall, 'method' | 'params'>): Promise<OperatorRole> {
  const { role = 'full' } = await findRow(method);
  return typeof role === 'function' ? role(params) : role;
}

/** Answers a request within the caller's role. Rejects with `AdminRefusal`. */
export async function withinRole(call: AdminCall, answer: () => Promise<unknown>): Promise<unknown> {
  const { role = 'full', operator, method } = call;
  if (role === 'full') return await answer();
  const needed = await roleNeededFor(call);
  if ((operatorRoles as readonly string[]).indexOf(role) < operatorRoles.indexOf(needed))
    throw new AdminRefusal(
      'forbidden',
      `This request needs the role ${needed}, but the operator ${operator} has the role ${role}. Ask a full operator: trivet operators lists them.`,
    );
  const result = await answer();
  return (await findRow(method)).isRedacted ? JSON.parse(JSON.stringify(result, redactText)) : result;
}

function redactText(_name: string, value: unknown): unknown {
  return typeof value === 'string' ? redact(value) : value;
}
