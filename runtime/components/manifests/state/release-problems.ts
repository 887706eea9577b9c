/** Describes the state of a list's releases for people. Pure. */

import { headed, type Problem, problemOf } from '../../../base/problems/problem.ts';
import { restoredClause } from '../rollback/restored-data.ts';
import { returnableSets } from '../trial/outcomes.ts';
import { retrySeconds } from '../trial/plan-trial.ts';
import { describeVerdict } from './describe-verdict.ts';
import { appliedRelease, barrierSince, type ReleaseRecord, type TrialState } from './state.ts';

const codes = { undone: 'ReleaseUndone', postponed: 'ReleasePostponed', stopped: 'ReleaseStopped' } as const;

/** @param name the list's name on the command line: `image`, `fleet`, or a source's name */
export function releaseProblems(state: TrialState, name: string): readonly Problem[] {
  const command = (words: string): string => `trivet update ${words} ${name}`;
  const current = state.failures.filter(({ isOutdated }) => !isOutdated);
  const shown = current.filter((one) => one === current.at(-1) || one.id === appliedRelease(state).id);
  const problems = shown.map(({ origin, outcome, reason, log, attempts, unrepaired = [], spared = [] }) => {
    const kept = [
      spared.length > 0 ? ` These objects stay, because they may hold data: ${spared.join(', ')}.` : '',
      state.good.kept && outcome !== 'stopped'
        ? ` ${adviseKept(state.good.kept, `run "${command('rollback')} --force"`)}`
        : '',
    ].join('');
    if (unrepaired.length > 0)
      return problemOf('RollbackIncomplete', `Release ${origin}`, {
        title: `The rollback of ${origin} has not repaired the site yet.`,
        advice: `${unrepaired.map(({ title }) => title).join(' ')} Repair that, or publish a repaired release.${kept}`,
      });
    const isRetried = attempts <= retrySeconds.length;
    const remedy = {
      undone: `The site runs ${appliedRelease(state).origin}. Publish a repaired release.`,
      postponed: isRetried ? 'The site tries it again later.' : `To try it again: ${command('retry')}`,
      stopped: `Publish a repaired release, which loses no data. ${adviseChoices(state, (option) => `run "${command('rollback')} ${option}"`)}`,
    }[outcome];
    const title = describeVerdict({ origin, outcome, reason: '' });
    return problemOf(codes[outcome], `Release ${origin}`, {
      title,
      advice: `${reason} ${remedy}${kept}`,
      ...(log && { log }),
    });
  });
  return [...problems, ...lateness(state), ...barredOffer(state), ...schedule(state)];
}

export function describeSchedule({ origin, reason }: NonNullable<TrialState['scheduled']>): string {
  return `The release of ${origin} is scheduled. ${reason}`;
}

function schedule({ scheduled }: TrialState): readonly Problem[] {
  if (!scheduled) return [];
  const subject = `Release ${scheduled.origin}`;
  if (!scheduled.isOverdue)
    return [problemOf('ReleaseScheduled', subject, headed(describeSchedule(scheduled)))];
  const title = `The release of ${scheduled.origin} waits, because the site has missed all windows for over a week.`;
  const advice = `${scheduled.reason} Leave the site on during a window, or change updates.windows.`;
  return [problemOf('ReleaseOverdue', subject, { title, advice })];
}

/** Says what each way back from a stopped release costs. */
export function adviseChoices(state: TrialState, wordsFor: (option: string) => string): string {
  const madeAt = returnableSets(state)[0]?.madeAt;
  const withData = madeAt
    ? `To go back to the data of ${madeAt}, and lose all writes since, ${wordsFor('--with-data')}. `
    : '';
  return `${withData}To give the present data to the previous release, which may misread or damage it, ${wordsFor('--force')}.`;
}

export function adviseKept({ titles }: NonNullable<ReleaseRecord['kept']>, words: string): string {
  return `New keys and withdrawn rights stay in ${titles.join(', ')}. To turn them back too, which can make data unreadable, ${words}.`;
}

function barredOffer(state: TrialState): readonly Problem[] {
  if (state.barredOffer === null) return [];
  const { origin, id } = appliedRelease(state);
  const barrier =
    barrierSince(state, state.barredOffer.split(' ')[1] ?? '') ??
    (state.restoredData?.release === id ? restoredClause : null);
  const [condition, option] = barrier ? [' if the older program can use the data,', ' --force'] : ['', ''];
  const text = `The machines run ${state.barredOffer}, but the application stays at ${origin}, because ${barrier ?? 'that release has passed its trial'}. Update the machines again, or${condition} run: trivet update rollback image${option}`;
  return [problemOf('ReleaseWaiting', `Release ${state.barredOffer}`, text)];
}

function lateness({ trial, timers, good }: TrialState): readonly Problem[] {
  const isPending = trial?.phase === 'prepare' || trial?.phase === 'watch';
  if (!isPending) return [];
  const { origin, rules } = trial.release;
  const isLate =
    timers.waited >= Math.min(rules.trialSeconds + rules.stableSeconds, 1_200) && timers.healthy === 0;
  const title = `The release of ${origin} has not replaced that of ${good.origin} yet.`;
  return isLate ? [problemOf('ReleaseWaiting', `Release ${origin}`, { title, advice: trial.reason })] : [];
}
