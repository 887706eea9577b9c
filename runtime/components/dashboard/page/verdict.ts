/** Answers "is it well?" in one line. It never says yes about something that it cannot see. Pure. */

import type { Tone } from '../../site-copy/state.ts';
import type { SiteView } from '../views.ts';
import { count, isTroubled } from './format.ts';

export interface Verdict {
  readonly tone: Tone;
  readonly title: string;
  readonly text: string;
}

export function verdictOf(site: SiteView, isSilent: boolean): Verdict {
  const { node, applications, survives } = site;
  const say = (tone: Tone, title: string, text: string) => ({ tone, title, text });
  if (isSilent)
    return say(
      'warning',
      `No answer from ${node}`,
      `Check your network and that machine’s power${otherWays(site)}.`,
    );
  if (!site.hasQuorum)
    return say(
      'critical',
      'Too few machines answer',
      'Running applications continue, but nothing can be changed.',
    );
  const problems = site.problems.filter(({ severity }) => severity !== 'info');
  const down = applications.filter(({ state }) => state.tone === 'critical').length;
  const effect =
    down === 0
      ? 'No application is down.'
      : `${down} of ${count(applications.length, 'application')} ${down === 1 ? 'is' : 'are'} down.`;
  if (problems.length > 0)
    return say(
      problems.some(({ severity }) => severity === 'critical') ? 'critical' : 'warning',
      `${count(problems.length, 'problem')} ${problems.length === 1 ? 'needs' : 'need'} attention`,
      site.hasCopy ? effect : '',
    );
  if (!site.hasCopy)
    return say('neutral', 'The state is not known yet', `${node} is reading the cluster’s data.`);
  const troubled = [...(site.machines ?? []), ...applications, ...site.volumes].filter(isTroubled);
  const examples = troubled.slice(0, 3).map(({ name, state }) => `${name}: ${state.text.toLowerCase()}.`);
  if (troubled.length > 0) return say('warning', 'Worth a look', examples.join(' '));
  // A DaemonSet wants no pod if no machine matches, and nobody has stopped it.
  const stopped = applications.filter(({ kind, state }) => state.text === 'Stopped' && kind !== 'DaemonSet');
  const names = stopped.slice(0, 3).map(({ name }) => name);
  if (stopped.length > 0)
    return say(
      'neutral',
      `${count(stopped.length, 'application')} ${stopped.length === 1 ? 'is' : 'are'} stopped`,
      `Apart from ${names.join(', ')}${stopped.length > names.length ? ' and others' : ''}, all is well.`,
    );
  if (site.isRestricted && applications.length === 0)
    return say(
      'neutral',
      'No applications to show',
      `There are none that ${site.user} may see. An operator can grant rights.`,
    );
  if (site.isRestricted)
    return say('good', 'Your applications are well', 'Your rights show you a part of this site.');
  const { stayDown = 0 } = site.singlePoints ?? {};
  const except = stayDown > 0 ? `, but ${count(stayDown, 'application')} could stay down` : '';
  return say(
    'good',
    'All is well',
    survives ? `This site would survive the loss of ${count(survives, 'machine')}${except}.` : effect,
  );
}

/** A session works only on the node that has begun it. */
function otherWays({ node, machines }: SiteView): string {
  const others = machines?.filter(({ name, isOnline }) => name !== node && isOnline).slice(0, 3);
  if (others?.length === 0 && machines?.length === 1) return '';
  const named = others?.map(({ name, address }) => `${name} at ${address}`).join(', ');
  return `, or get a link from another machine${named ? `: ${named}` : ''}`;
}
