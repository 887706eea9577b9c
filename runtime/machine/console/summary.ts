/**
 * Answers "Is it working?" for the people at a site, on the screen and on the status page. Strangers can read
 * both. So a problem gives only its code, and never its texts, which can quote logs, events and URLs. Pure.
 */

import type { ClusterStatus } from '../../admin/protocol.ts';
import { entryOf } from '../../base/problems/catalogue.ts';
import { headed, type Problem } from '../../base/problems/problem.ts';

/** The facts that the component `summary` adds to the status. */
export interface SiteFacts {
  /** `none`: the site has no workload. `unknown`: the node has no copy of the cluster's data. */
  readonly application: 'running' | 'starting' | 'down' | 'stopped' | 'none' | 'unknown';
  /** Whether an offline machine is why the application is down. */
  readonly needsLostMachine: boolean;
  /** URLs without a path, or `HOST:PORT`. */
  readonly addresses: readonly string[];
  /** The time of the last complete backup in the site's time zone, or why there is none. */
  readonly backup: { readonly time: string } | 'off' | 'none' | 'unknown';
  /** Null while the addon `status-page` is off. */
  readonly pageUrl: string | null;
}

/** `noLink`: no card has a connection. `noRouter`: the machine has no default route. */
export type Uplink = 'noLink' | 'noRouter' | 'silentRouter' | 'connected';

export interface Observation {
  /** Null if the agent does not answer. */
  readonly status: ClusterStatus | null;
  readonly site: SiteFacts | null;
  readonly uplink: Uplink;
}

export interface Summary {
  readonly tone: 'good' | 'neutral' | 'warning' | 'critical';
  /** "Working", or one problem. */
  readonly headline: string;
  /** The steps that the reader can take; '' if nothing is needed. */
  readonly advice: string;
  /** The problem's code, for a call to the support; '' if there is none. */
  readonly code: string;
  /** Null unless the machine is a member of its cluster. `state` is '' if the headline leaves it in doubt. */
  readonly application: { readonly state: string; readonly addresses: readonly string[] } | null;
  readonly uplink: string;
  readonly backup: string | null;
}

type Verdict = Pick<Summary, 'tone' | 'headline' | 'advice' | 'code'>;

export const working = 'Working';
const maxNames = 3;
const wait = 'If this lasts for ten minutes, call your support.';
const fault = `The system has a fault. ${wait}`;

const ofMachine = {
  silent: `The system is starting, or does not answer. Wait. ${wait}`,
  waiting: 'This machine is not set up yet. Call your support.',
  blank: `This machine waits for the others. Switch all machines on, and check their network cables. ${wait}`,
  removed: 'This machine no longer belongs to the site. Call your support.',
  copy: 'This machine is a copy of another one. Switch it off, and call your support.',
  refusing: 'This machine cannot run its new version. Leave it switched on, and call your support.',
  noLink: 'This machine has no network. Check its network cable or the Wi-Fi, and that the router has power.',
};

const ofApplication = {
  down: ['critical', `The application, or a part of it, is down. It restarts by itself. ${wait}`],
  starting: ['neutral', `The application is starting. Wait. ${wait}`],
  stopped: ['warning', 'The application, or a part of it, was stopped. If you need it, call your support.'],
  none: [
    'neutral',
    'No application is installed yet. If you expect one, wait ten minutes, and then call your support.',
  ],
  unknown: ['neutral', `The state of the application is not known yet. Wait. ${wait}`],
} as const;

/** These follow from a workload that is down. The present state of the workloads replaces the first two. */
const ofWorkloads = ['ApplicationDown', 'ApplicationStopped'];
const ofRoutes = ['RouteUnavailable', 'AddressWithoutHolder', 'CheckFailed'];

const uplinks: Readonly<Record<Uplink, string>> = {
  noLink: 'no network: check the cable or the Wi-Fi',
  noRouter: 'only the local network, without a router',
  silentRouter: 'the router does not answer: check its power and cables',
  connected: 'connected to the router',
};

export function summarize({ status, site, uplink }: Observation): Summary {
  const problems = status?.problems ?? [];
  const ownUplink = describeUplink(uplink, problems);
  if (status === null || status.self.state !== 'member' || status.refusal) {
    const state = status?.self.state ?? 'silent';
    const cause = state === 'member' ? 'refusing' : state;
    const text = ofMachine[uplink === 'noLink' && cause === 'blank' ? 'noLink' : cause];
    const tone = cause === 'blank' || cause === 'waiting' ? 'neutral' : 'critical';
    const setUp = problems.find(({ code }) => code === 'SetUpPageOpen');
    const verdict = setUp ? verdictFor(setUp, []) : verdictOf(tone, text);
    return { ...verdict, application: null, uplink: ownUplink, backup: null };
  }
  const state = applicationState(status, site);
  const isCutOff = uplink === 'noLink' && (status.nodes.length > 1 || Boolean(site?.addresses.length));
  // A single machine lacks a leader only while it starts.
  const counted = problems.filter(({ code }) => code !== 'NoQuorum' || status.nodes.length > 1);
  const isDoubtful = isCutOff || counted.some((one) => one.isHealth && rankOf(one) !== null);
  return {
    ...chooseVerdict(counted, state, { isCutOff, needsLostMachine: site?.needsLostMachine ?? false }),
    application: {
      state: state === 'unknown' || (state === 'running' && isDoubtful) ? '' : state,
      addresses: site?.addresses ?? [],
    },
    uplink: ownUplink,
    backup: describeBackup(site?.backup ?? 'unknown', problems),
  };
}

/** Without the leader's answer, the node's copy can be outdated. */
function applicationState({ leader, time, problems = [] }: ClusterStatus, site: SiteFacts | null) {
  if (site === null || leader === null || time === null) return 'unknown';
  const hasLasted = problems.some(({ code }) => code === 'ApplicationDown');
  return site.application === 'starting' && hasLasted ? 'down' : site.application;
}

/** The smallest rank is shown. A cause comes before its effect, so that the reader repairs it. */
const ranks = {
  setUp: 0,
  network: 1,
  machines: 2,
  cause: 3,
  down: 4,
  fault: 5,
  unhealthy: 6,
  notUp: 7,
  warning: 8,
};

/** Returns null for a problem that is left to the operators. */
function rankOf({ code, severity, isHealth }: Problem): number | null {
  const hasAdvice = entryOf(code).staff !== undefined;
  if (ofWorkloads.includes(code) || severity === 'info') return null;
  if (code === 'SetUpPageOpen') return ranks.setUp;
  if (severity !== 'critical') return hasAdvice ? ranks[isHealth ? 'unhealthy' : 'warning'] : null;
  if (code === 'NoQuorum' || code === 'MachineOffline') return ranks.machines;
  return hasAdvice ? ranks.cause : ranks.fault;
}

function chooseVerdict(
  problems: readonly Problem[],
  state: SiteFacts['application'],
  { isCutOff, needsLostMachine }: { readonly isCutOff: boolean; readonly needsLostMachine: boolean },
): Verdict {
  const all = problems.flatMap((problem): [number, Verdict][] => {
    const rank = problem.code === 'MachineOffline' && needsLostMachine ? ranks.machines : rankOf(problem);
    return rank === null ? [] : [[rank, verdictFor(problem, problems)]];
  });
  if (isCutOff) all.push([ranks.network, verdictOf('critical', ofMachine.noLink)]);
  if (state !== 'running') {
    const code = state === 'down' ? 'ApplicationDown' : '';
    const rank = state === 'down' || state === 'stopped' ? ranks.down : ranks.notUp;
    all.push([rank, { ...verdictOf(ofApplication[state][0], ofApplication[state][1]), code }]);
  }
  const [first] = all.sort(([one], [other]) => one - other);
  return first?.[1] ?? { tone: 'good', headline: working, advice: '', code: '' };
}

function verdictFor({ code, severity }: Problem, all: readonly Problem[]): Verdict {
  const unreachable = `The application does not answer. ${wait}`;
  const text = entryOf(code).staff ?? (ofRoutes.includes(code) ? unreachable : fault);
  const verdict = verdictOf(severity === 'critical' ? 'critical' : 'warning', text);
  // Members of other versions can send any code.
  const named = { ...verdict, code: /^\w{1,40}$/.test(code) ? code : '' };
  if (code !== 'MachineOffline') return named;
  const names = all.flatMap((one) => (one.code === code ? one.nodes : [])).slice(0, maxNames);
  const headline =
    names.length === 1 ? `The machine ${names[0]} is off.` : `The machines ${names.join(', ')} are off.`;
  return { ...named, headline };
}

function verdictOf(tone: Summary['tone'], text: string): Verdict {
  const { title, advice } = headed(text);
  return { tone, headline: title, advice, code: '' };
}

function describeUplink(uplink: Uplink, problems: readonly Problem[]): string {
  if (problems.some(({ code }) => code === 'SecondUplinkInUse'))
    return 'the second uplink is in use: check the router';
  if (problems.some(({ code }) => code === 'NetworkChangeUndone'))
    return `${uplinks[uplink]}; new network settings did not work, so the old ones are in use`;
  const isFailing = problems.some(({ isOfUplink, severity }) => isOfUplink && severity !== 'info');
  return uplink === 'connected' && isFailing
    ? 'connected to the router, but a server outside cannot be used'
    : uplinks[uplink];
}

function describeBackup(backup: SiteFacts['backup'], problems: readonly Problem[]): string {
  const texts = { off: 'not set up', none: 'none yet', unknown: 'not known' };
  const text = typeof backup === 'string' ? texts[backup] : backup.time;
  const isFailing = problems.some(({ code }) => code === 'BackupFailed' || code === 'BackupUnverified');
  return isFailing ? `${text}; backups fail, so tell your support` : text;
}
