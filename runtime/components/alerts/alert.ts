/** An alert is a problem that has lasted long enough. It is stored until all receivers know of its end. */

import * as z from 'zod';
import type { ProblemCode } from '../../base/problems/catalogue.ts';
import { problemKinds } from '../../base/problems/entry.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { redactProblem } from '../../base/problems/problem.ts';
import { decodeOrNull, defineRecord } from '../../base/records/record.ts';
import type { AddonsConfig } from '../../config/addons/list.ts';

export type AlertSettings = NonNullable<AddonsConfig['alerts']>;
export type AlertState = 'firing' | 'resolved';

export interface Alert extends Problem {
  /** Milliseconds since 1970. Only shown, because clocks can jump. */
  readonly startsAt: number;
  readonly endsAt: number | null;
  /** The state that each receiver has accepted, by the receiver's ID. */
  readonly told: Readonly<Record<string, AlertState>>;
  /** True if another alert has already said it. */
  readonly isSilent: boolean;
}

const alertSchema = z
  .object({
    key: z.string(),
    kind: z.enum(problemKinds),
    code: z.custom<ProblemCode>((code) => typeof code === 'string').optional(),
    isHealth: z.boolean().default(false),
    subject: z.string().default(''),
    severity: z.enum(['critical', 'warning', 'info']),
    title: z.string(),
    advice: z.string(),
    command: z.string(),
    nodes: z.array(z.string()),
    namespace: z.string(),
    startsAt: z.number(),
    endsAt: z.number().nullable(),
    told: z.record(z.string(), z.enum(['firing', 'resolved'])),
    isSilent: z.boolean(),
  })
  .transform((alert) => ({ ...alert, code: alert.code ?? (alert.kind as ProblemCode) }));

/** Leaves out damaged alerts, and the kinds of later versions. */
export const alertsRecord = defineRecord({
  title: 'the list of alerts',
  place: { configMap: 'trivet-alerts/alerts' },
  version: 1,
  schema: z
    .array(alertSchema.nullable().catch(null))
    .transform((all): readonly Alert[] => all.filter((one) => one !== null)),
  empty: [],
  whenDamaged: 'useEmpty',
});

export function parseAlerts(text: string): readonly Alert[] {
  return decodeOrNull(alertsRecord, text) ?? [];
}

const maxTextCharacters = 600;

export function alertOf(found: Problem, startsAt: number): Alert {
  const { since: _since, delaySeconds: _delay, ...problem } = redactProblem(found);
  const cut = (text: string): string => text.slice(0, maxTextCharacters).toWellFormed();
  const texts = { title: cut(problem.title), advice: cut(problem.advice), command: cut(problem.command) };
  return { ...problem, ...texts, startsAt: Math.round(startsAt), endsAt: null, told: {}, isSilent: false };
}

export function stateOf({ endsAt }: Alert): AlertState {
  return endsAt === null ? 'firing' : 'resolved';
}
