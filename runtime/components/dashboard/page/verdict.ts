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
      'Check your network and that machine’s power, or get a link from another machine.',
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
