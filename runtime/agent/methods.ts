/** The administration methods about this machine and its API. The main thread answers them. */
import * as z from 'zod';
import type { AddonsAnswer } from '../admin/addons.ts';
import { MethodTable, typed } from '../admin/methods.ts';
import type {
  JoinAnswer,
  LogsAnswer,
  Progress,
  ResetAnswer,
  ServiceState,
  SystemStatus,
} from '../admin/protocol.ts';
import { addonNames } from '../config/addons/list.ts';
import type { ConfigReport } from '../config/explain.ts';
import { addressSchema, tokenSchema } from '../config/schema.ts';
import { cursorPattern, type LogUnit, logUnits } from '../machine/journal/read-journal.ts';
import type { Contacts } from '../machine/updates/contacts.ts';
import type { ContainerCheck } from '../machine/updates/health.ts';
import type { Finding } from './administration/hardware/finding.ts';
import type { UpgradeCheck } from './api/upgrade-check.ts';

export const agentMethods = new MethodTable({
  join: {
    params: () =>
      z
        .object({
          addresses: z.array(z.string()).min(1).max(16).readonly(),
          token: tokenSchema,
          timeoutSeconds: z.int().min(1).max(3_600),
          witness: z.boolean().optional(),
        })
        .superRefine(checkAddresses),
    result: typed<JoinAnswer>(),
    event: typed<Progress>(),
  },
  logs: {
    params: () =>
      z
        .object({
          unit: z.enum([...(Object.keys(logUnits) as LogUnit[]), 'audit']).default('agent'),
          lines: z.int().min(0).default(1_000),
          /** The `cursor` of the last answer: only newer messages are returned. */
          after: z.string().max(300).nullable().default(null),
          /** Whether to return the messages from before the machine's current boot, for all units. */
          previous: z.boolean().default(false),
        })
        .refine(({ unit, after }) => unit === 'audit' || after === null || cursorPattern.test(after), {
          path: ['after'],
          error: 'is no cursor of this log',
        })
        .refine(({ unit, previous }) => unit !== 'audit' || !previous, {
          path: ['previous'],
          error: 'the audit log continues after a restart: leave out --previous',
        }),
    result: typed<LogsAnswer>(),
    // Depending on its policy, the audit log contains Secrets.
    role: ({ unit }) => (unit === 'audit' ? 'full' : 'read'),
    isRedacted: true,
    audited: ['unit'],
    isRepeated: ({ after }) => after !== undefined,
  },
  'support.report': {
    params: () =>
      z.object({
        part: z.enum(
          ['pods', 'nodes', 'events', 'failures', 'disk', 'memory'],
          'must be pods, nodes, events, failures, disk or memory',
        ),
      }),
    result: typed<string>(),
    // Applications can write anything into their logs.
    role: ({ part }) => (part === 'failures' ? 'full' : 'read'),
    isRedacted: true,
    audited: ['part'],
  },
  'config.show': { result: typed<ConfigReport>(), role: 'read', isRedacted: true },
  'system.reset': {
    params: () => z.object({ confirm: z.string().optional() }),
    result: typed<ResetAnswer>(),
  },
  'system.power': {
    params: () =>
      z.object({
        action: z.enum(['reboot', 'shutdown'], 'must be reboot or shutdown'),
        /** Restart or shut down even if the cluster then loses its quorum. */
        force: z.boolean().default(false),
      }),
    result: typed<{ name: string }>(),
    audited: ['action', 'force'],
  },
  'system.services': { result: typed<readonly ServiceState[]>(), role: 'read' },
  'system.hardware': { result: typed<readonly Finding[]>() },
  'update.status': { result: typed<SystemStatus | null>(), role: 'read' },
  'update.contacts': { result: typed<Contacts>() },
  'containers.check': { result: typed<ContainerCheck>() },
  'kubernetes.check': { result: typed<UpgradeCheck>() },
  addons: { result: typed<AddonsAnswer>(), role: 'read', isRedacted: true },
  'addons.cleanUp': {
    params: () => z.object({ name: z.enum(addonNames), deleteData: z.boolean() }),
    audited: ['name', 'deleteData'],
  },
});

declare module '../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof agentMethods> {}
}

/** Users see these messages, so the entries are counted from 1. */
function checkAddresses({ addresses }: { addresses: readonly string[] }, context: z.RefinementCtx): void {
  for (const [index, address] of addresses.entries()) {
    const message = addressSchema.safeParse(address).error?.issues[0]?.message;
    if (message) context.addIssue({ code: 'custom', path: [`addresses, entry ${index + 1}`], message });
  }
}
