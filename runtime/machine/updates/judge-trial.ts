/**
 * Watches a version on trial until it has passed or failed. It reaches the machine only through its probes,
 * and `confirm.ts` acts on the verdict.
 */
import type { TrialFailure } from '../../admin/protocol.ts';
import { findBrokenAddon } from './addon-health.ts';
import { awaitContacts, type ContactProbe, describeContacts } from './contacts.ts';
import { type ContainerCheck, decideHealth, type HealthBefore, type HealthLook } from './health.ts';

export interface TrialTerms {
  readonly version: string;
  readonly before: HealthBefore | null;
  readonly healthSeconds: number;
  /** Whether the other slot is good, and can open the data. */
  readonly canFallBack: boolean;
}

export interface TrialProbes extends ContactProbe {
  readonly look: () => Promise<HealthLook>;
  readonly checkContainers: () => Promise<ContainerCheck>;
  /** The components that must not keep waiting (`addon-health.ts`). */
  readonly selfContained: readonly string[];
  readonly tell: (sentence: string) => void;
}

/** `why` is a clause. `isRefusal`: the agent has found an obstacle, which each try would find again. */
export type TrialVerdict =
  { readonly kind: 'good'; readonly why: string } | (TrialFailure & { readonly isRefusal?: true });

const pauseSeconds = 1;
/**
 * The containers have their own time limit, because a recipe's `healthSeconds` may allow only for the agent.
 * Contacts, containers and addons can also use what the agent has left of `healthSeconds`.
 */
const containersSeconds = 180;
const addonsSeconds = 300;
const contactsSeconds = 60;
/** The longest time that a trial takes beyond `healthSeconds`. */
export const extraTrialSeconds = contactsSeconds + containersSeconds + addonsSeconds;
/** Addons must work at this many looks in a row, because one may crash soon after its start. */
const addonLooks = 3;

export async function judgeTrial(
  { version, before, healthSeconds, canFallBack }: TrialTerms,
  probes: TrialProbes,
): Promise<TrialVerdict> {
  const unhealthy = (reason: string): TrialVerdict => ({ kind: 'unhealthy', reason });
  const deadline = probes.now() + healthSeconds;
  const health = await waitForHealth(before, probes, deadline);
  if (health.kind === 'refused') return { kind: 'unhealthy', reason: health.reason, isRefusal: true };
  if (health.kind === 'unhealthy')
    return unhealthy(`Version ${version} did not become healthy within ${healthSeconds} s: ${health.why}.`);
  const contacts = canFallBack ? (before?.contacts ?? []) : [];
  const lost = await awaitContacts(contacts, Math.max(probes.now() + contactsSeconds, deadline), probes);
  if (lost.length > 0) {
    const reason = `Version ${version} cannot reach ${describeContacts(lost)}, but the previous version could.`;
    return { kind: 'noContact', reason, lost };
  }
  const problem = before?.ranContainers ? await waitForContainers(probes, deadline) : null;
  if (problem !== null)
    return unhealthy(
      `Version ${version} cannot start a container, but the previous version could: ${problem}.`,
    );
  const broken = await waitForAddons(before?.addons ?? [], probes, deadline);
  if (broken !== null) return unhealthy(`With version ${version}, ${broken}, but it worked before.`);
  return { kind: 'good', why: health.why };
}

async function waitForHealth(
  before: HealthBefore | null,
  { look, now, pause }: TrialProbes,
  deadline: number,
) {
  for (;;) {
    const seen = await look();
    if (seen.agent?.refusal) return { kind: 'refused', reason: seen.agent.refusal } as const;
    const verdict = decideHealth(seen, before);
    if (verdict.kind === 'healthy' || now() >= deadline) return verdict;
    await pause(pauseSeconds);
  }
}

/** Returns why no container has started in time; null if one did, or if containers are switched off now. */
async function waitForContainers(
  { checkContainers, now, pause, tell }: TrialProbes,
  recipeDeadline: number,
): Promise<string | null> {
  const deadline = Math.max(now() + containersSeconds, recipeDeadline);
  for (;;) {
    const check = await checkContainers();
    if (check.kind === 'started') tell('This version has started a container.');
    if (check.kind !== 'failed') return null;
    if (now() >= deadline) return check.problem.replace(/\.$/, '');
    await pause(5 * pauseSeconds);
  }
}

/** Returns a clause about an addon that has not come back in time; null if all have. */
async function waitForAddons(
  before: readonly string[],
  { look, now, pause, selfContained }: TrialProbes,
  recipeDeadline: number,
): Promise<string | null> {
  if (before.length === 0) return null;
  const deadline = Math.max(now() + addonsSeconds, recipeDeadline);
  for (let goodLooks = 0; ; await pause(5 * pauseSeconds)) {
    const broken = findBrokenAddon((await look()).agent, before, selfContained);
    goodLooks = broken === null ? goodLooks + 1 : 0;
    if (goodLooks >= addonLooks || (broken !== null && now() >= deadline)) return broken;
  }
}
