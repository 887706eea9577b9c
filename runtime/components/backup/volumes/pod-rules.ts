/** Reads the annotations by which a pod says how it is backed up. Velero's hooks work too. Pure. */
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';

export interface Hook {
  readonly container: string;
  readonly command: readonly string[];
  readonly timeoutSeconds: number;
  readonly mayFail: boolean;
}

const modes = ['freeze', 'reread', 'live'] as const;
const unitSeconds: Readonly<Record<string, number>> = { h: 3600, m: 60, s: 1 };

export interface PodRules {
  readonly mode: (typeof modes)[number];
  readonly before: Hook | null;
  readonly after: Hook | null;
}

/** Throws an error that names the invalid annotation. */
export function rulesOf(pod: Pod): PodRules {
  const key = 'trivet/backup-mode';
  const mode = modes.find((one) => one === (pod.metadata?.annotations?.[key] ?? 'freeze'));
  if (mode === undefined) throw invalid(pod, key, 'freeze, reread or live');
  return { mode, before: hookOf(pod, 'before', 'pre'), after: hookOf(pod, 'after', 'post') };
}

/** The time that a pod's commands may take by its own annotations. An invalid pod runs none. */
export function hookSecondsOf(pod: Pod): number {
  try {
    const { before, after } = rulesOf(pod);
    return (before?.timeoutSeconds ?? 0) + (after?.timeoutSeconds ?? 0);
  } catch {
    return 0;
  }
}

/** Whether the pod's files are copied while it runs, so that only the dump of its command may be sound. */
export function reliesOnCommand(pod: Pod): boolean {
  const { mode, before } = rulesOf(pod);
  return mode === 'live' && before !== null;
}

/** The pod is frozen instead, because the mode `live` may rely on a dump by its command. */
export function withoutHooks(pod: Pod): Pod {
  if (hookSecondsOf(pod) === 0) return pod;
  const annotations = { 'trivet/backup-mode': rulesOf(pod).mode === 'reread' ? 'reread' : 'freeze' };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}

function hookOf(pod: Pod, moment: string, ofVelero: string): Hook | null {
  const annotations = pod.metadata?.annotations ?? {};
  const isOwn = Object.hasOwn(annotations, `trivet/backup-${moment}`);
  const prefix = isOwn ? 'trivet/backup-' : `${ofVelero}.hook.backup.velero.io/`;
  const key = `${prefix}${isOwn ? moment : 'command'}`;
  const text = annotations[key];
  if (text === undefined) return null;
  const command = /^\[\s*"/.test(text) ? parseList(text) : isOwn ? ['sh', '-c', text] : [text];
  if (command === null) throw invalid(pod, key, 'a command, or a JSON list of texts');
  const timeout = annotations[`${prefix}timeout`] ?? (isOwn ? '10m' : '30s');
  const timeoutSeconds = [...timeout.matchAll(/(?<!\d)(\d+)([hms])/g)].reduce(
    (sum, [, count, unit]) => sum + Number(count) * unitSeconds[unit!]!,
    0,
  );
  if (!/^(\d+[hms])+$/.test(timeout) || timeoutSeconds < 1 || timeoutSeconds > 6 * 3600)
    throw invalid(pod, `${prefix}timeout`, 'a time from 1s to 6h');
  const onError = annotations[`${prefix}on-error`] ?? 'Fail';
  if (!['Fail', 'Continue'].includes(onError)) throw invalid(pod, `${prefix}on-error`, 'Fail or Continue');
  const container = annotations[`${prefix}container`] ?? pod.spec?.containers[0]?.name ?? '';
  if (
    ![...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])].some(
      ({ name }) => name === container,
    )
  )
    throw invalid(pod, `${prefix}container`, 'the name of one of its containers');
  return { container, command, timeoutSeconds, mayFail: onError === 'Continue' };
}

function parseList(text: string): readonly string[] | null {
  try {
    const list: unknown[] = JSON.parse(text);
    return list.every((word) => typeof word === 'string') ? list : null;
  } catch {
    return null;
  }
}

function invalid({ metadata }: Pod, key: string, expected: string): Error {
  return new Error(`The annotation ${key} of the pod ${metadata?.name} must be ${expected}.`);
}
