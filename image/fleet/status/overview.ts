/** Finds what sites have in common: problems, container images and revisions. Pure. */
import type { Report } from '../../../runtime/components/fleet/format/report.ts';
import { namedImage } from '../../../runtime/kubernetes/api/image-versions.ts';
import {
  needsAttention,
  type SiteState,
  type SiteStatus,
  siteStates,
  waitsForWindow,
} from './assess-site.ts';

export type Application = NonNullable<Report['applications']>[number];

export interface SharedProblem {
  readonly state: SiteState;
  /** The text of the first site. The other sites may name other machines or numbers. */
  readonly text: string;
  readonly sites: readonly string[];
}

export interface ApplicationSpread {
  readonly name: string;
  /** The images of the ready pods. The most common come first. */
  readonly versions: readonly {
    readonly images: readonly string[];
    readonly title: string;
    readonly sites: number;
  }[];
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
      versions: spreadVersions(same),
    }))
    .sort((a, b) => b.versions.length - a.versions.length || (a.name < b.name ? -1 : 1));
}

/** Different builds with one name are told apart by their hashes. */
function spreadVersions(all: readonly Application[]): ApplicationSpread['versions'] {
  const titleOf = (one: Application) => namesOf(one).join(' + ');
  const groups = [...Map.groupBy(all, (one) => `${titleOf(one)} ${one.running}`).values()];
  const byTitle = Map.groupBy(groups, (equal) => titleOf(equal[0]!));
  return groups
    .map((equal) => {
      const [title, images] = [titleOf(equal[0]!), equal[0]!.running];
      const isAmbiguous = byTitle.get(title)!.length > 1;
      return { images, title: isAmbiguous ? `${title} ${buildOf(images)}` : title, sites: equal.length };
    })
    .sort((a, b) => b.sites - a.sites);
}

/** The version belongs to the wanted images, so a pod of the previous release does not get it. */
export function namesOf({ images, running, version }: Application, some = running): readonly string[] {
  return some.map((image) => namedImage(image, images.includes(image) ? version : undefined));
}

export function buildOf(images: readonly string[]): string {
  return `[${images.map((image) => /(?:-|@sha256:)([0-9a-f]{12})[0-9a-f]*$/.exec(image)?.[1] ?? image).join(' + ')}]`;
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
export function imagesAt(
  { report }: SiteStatus,
  application = '',
  read: (one: Application) => readonly string[] = namesOf,
): readonly string[] {
  const chosen = report?.applications?.filter(
    ({ name }) => application === '' || endsWithName(name, application),
  );
  return [...new Set(chosen?.flatMap((one) => read(one)))];
}

/** `till:2` names `registry.example.net/shop/till:2`, with any digest, but not `still:2`. */
export function endsWithName(whole: string, name: string): boolean {
  return [whole, whole.replace(/@.*/, '')].some(
    (one) => one === name || one.endsWith(`/${name}`) || one.endsWith(` ${name}`),
  );
}

export function describeImages(images: readonly string[]): string {
  return images.join(' + ');
}
