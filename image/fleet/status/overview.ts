/** Finds what sites have in common: problems, container images and revisions. Pure. */
import { shortImage } from '../../../runtime/components/dashboard/page/format.ts';
import {
  needsAttention,
  type SiteState,
  type SiteStatus,
  siteStates,
  waitsForWindow,
} from './assess-site.ts';

export interface SharedProblem {
  readonly state: SiteState;
  /** The text of the first site. The other sites may name other machines or numbers. */
  readonly text: string;
  readonly sites: readonly string[];
}

export interface ApplicationSpread {
  readonly name: string;
  /** The images of the ready pods. The most common come first. */
  readonly versions: readonly { readonly images: readonly string[]; readonly sites: number }[];
}

export interface RevisionSpread {
  readonly revision: number;
  /** The sites that have it, and wait for their windows. */
  readonly scheduled: number;
  /** The number of sites for which it is the last published one. */
  readonly sites: number;
  readonly applied: number;
}

/** The most serious comes first, and then the most common. */
export function groupProblems(sites: readonly SiteStatus[]): readonly SharedProblem[] {
  const all = sites
    .filter(needsAttention)
    .flatMap((site) => problemsOf(site).map((one) => ({ ...one, site })));
  return [...Map.groupBy(all, ({ state, key }) => `${state} ${key}`).values()]
    .map((same) => ({
      state: same[0]!.state,
      text: same[0]!.text,
      sites: [...new Set(same.map(({ site }) => site.name))],
    }))
    .sort(
      (a, b) => siteStates.indexOf(a.state) - siteStates.indexOf(b.state) || b.sites.length - a.sites.length,
    );
}

function problemsOf({ name, state, reasons, report }: SiteStatus) {
  // The problems in an old report may be over.
  if (state === 'silent') return [{ state, key: '', text: 'The site has stopped reporting.' }];
  const names = new Set([name, ...(report?.machines.map((machine) => machine.name) ?? [])]);
  const withoutNames = (text: string) => text.replace(/[\w-]+/g, (word) => (names.has(word) ? '' : word));
  const byTitle = new Map(report?.problems.map((problem) => [problem.title, problem]));
  return reasons.map((text, index) => {
    const { code, subject = '', severity } = byTitle.get(text) ?? {};
    return {
      state: index === 0 || severity === 'critical' ? state : ('warning' as const),
      key: code ? `${code} ${withoutNames(subject)}` : withoutNames(text).replace(/\d+/g, ''),
      text,
    };
  });
}

/** Applications that differ between sites come first. */
export function spreadApplications(sites: readonly SiteStatus[]): readonly ApplicationSpread[] {
  const all = sites.flatMap(({ state, report }) => (state === 'closed' ? [] : (report?.applications ?? [])));
  return [...Map.groupBy(all, ({ name }) => name)]
    .map(([name, same]) => ({
      name,
      versions: [...Map.groupBy(same, ({ running }) => running.join()).values()]
        .map((equal) => ({ images: equal[0]!.running, sites: equal.length }))
        .sort((a, b) => b.sites - a.sites),
    }))
    .sort((a, b) => b.versions.length - a.versions.length || (a.name < b.name ? -1 : 1));
}

/** The newest comes first. A site can have a later revision than an outdated checkout knows. */
export function spreadRevisions(sites: readonly SiteStatus[]): readonly RevisionSpread[] {
  const revisionOf = ({ state, publishedRevision, report }: SiteStatus) =>
    state === 'closed' ? 0 : Math.max(publishedRevision ?? 0, report?.configuration?.revision ?? 0);
  return [...Map.groupBy(sites, revisionOf)]
    .filter(([revision]) => revision > 0)
    .map(([revision, same]) => ({
      revision,
      scheduled: same.filter(
        ({ report }) => report?.configuration?.revision === revision && waitsForWindow(report),
      ).length,
      sites: same.length,
      applied: same.filter(
        ({ report }) => report?.configuration?.revision === revision && report.configuration.isApplied,
      ).length,
    }))
    .sort((a, b) => b.revision - a.revision);
}

/** @param application a workload's name, with or without its namespace; '' for all */
export function imagesAt({ report }: SiteStatus, application = ''): readonly string[] {
  const chosen = report?.applications?.filter(
    ({ name }) => application === '' || endsWithName(name, application),
  );
  return [...new Set(chosen?.flatMap(({ running }) => running))];
}

/** `till:2` names `registry.example.net/shop/till:2`, with any digest, but not `still:2`. */
export function endsWithName(whole: string, name: string): boolean {
  return [whole, whole.replace(/@.*/, '')].some(
    (one) => one === name || one.endsWith(`/${name}`) || one.endsWith(` ${name}`),
  );
}

export function describeImages(images: readonly string[]): string {
  return images.map(shortImage).join(' + ');
}
