/**
 * The step between `trivet update install` and its restart: the cluster moves addresses and pods away, and
 * says when the machine may go. A machine whose agent cannot help restarts anyway, because the update may be
 * its repair.
 */
import type { RestartAnswer } from '../../admin/updates.ts';

export interface RestartOptions {
  /** Null if the agent cannot answer. */
  readonly ask: (waitedSeconds: number) => Promise<RestartAnswer | null>;
  /** Nobody reads a refusal of an update from a disk. So it waits for a while, and then takes the risk. */
  readonly isUnattended: boolean;
  readonly pause: (seconds: number) => Promise<void>;
  readonly tell: (sentence: string) => void;
}

const pauseSeconds = 5;
/** Once the cluster is at work, this many missing answers in a row may be only an election. */
const maxSilences = 12;
const unattendedSeconds = 900;

/** Returns null when the machine may restart, or sentences on why it must not. */
export async function awaitRestart({
  ask,
  isUnattended,
  pause,
  tell,
}: RestartOptions): Promise<string | null> {
  let told = '';
  let silences = maxSilences;
  let riskSeconds = 0;
  for (let waitedSeconds = 0; ; waitedSeconds += pauseSeconds) {
    const answer = await ask(waitedSeconds);
    silences = answer === null ? silences + 1 : 0;
    if (answer?.kind === 'now' || silences > maxSilences) return null;
    if (answer?.kind === 'refused') return answer.text;
    if (answer?.kind === 'risk') {
      if (!isUnattended) return `${answer.text} Repeat the command later, or add --force.`;
      riskSeconds += pauseSeconds;
      waitedSeconds = 0;
      if (riskSeconds > unattendedSeconds) return null;
    }
    if (answer !== null && answer.text !== told) {
      told = answer.text;
      tell(told);
    }
    await pause(pauseSeconds);
  }
}
