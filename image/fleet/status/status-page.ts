/** Formats a fleet as one HTML page that loads nothing. It uses the dashboard's style sheets and icons. */

import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { count, duration, facts } from '../../../runtime/components/dashboard/page/format.ts';
import { iconPaths } from '../../../runtime/components/dashboard/page/parts/icon-paths.ts';
import { formatLabels } from '../../../runtime/components/fleet/declaration.ts';
import { checkout } from '../../base/checkout.ts';
import { needsAttention, type SiteStatus } from './assess-site.ts';
import { describeCounts, type FleetStatus } from './fleet-status.ts';
import { describeImages, imagesAt } from './overview.ts';
import { printable } from './printable.ts';
import { detailsOf, formatTime } from './site-details.ts';
import { firstOf, releaseLines } from './summary-lines.ts';

const dashboard = 'runtime/components/dashboard/page';
const styleSheets = [
  ...['theme', 'layout', 'blocks', 'data'].map((name) => `${dashboard}/styles/${name}.css`),
  'image/fleet/status/page.css',
];
const tones = {
  silent: 'critical',
  unreadable: 'critical',
  critical: 'critical',
  warning: 'warning',
  missing: 'neutral',
  healthy: 'good',
  closed: 'neutral',
} as const;
const maxLines = 10;

/** Only the search field and the warning about the page's age need a script. */
const script = `
const old = document.querySelector('[data-time]');
const checkAge = () => (old.hidden = Date.now() - Date.parse(old.dataset.time) < 3600000);
checkAge();
setInterval(checkAge, 60000);
const field = document.querySelector('input');
const sites = [...document.querySelectorAll('summary')].map((row) => [row.parentNode, (row.textContent + row.dataset.images).toLowerCase()]);
field.hidden = false;
field.addEventListener('input', () => {
  const words = field.value.toLowerCase().split(' ');
  for (const [site, text] of sites) site.hidden = !words.every((word) => text.includes(word));
  document.querySelector('output').value = sites.filter(([site]) => !site.hidden).length;
});`;

/** @param filter describes the selection of sites; '' for the whole fleet */
export function formatPage(status: FleetStatus, filter: string): string {
  const read = (file: string): string => readFileSync(path.join(checkout, file), 'utf8');
  const policy = `default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-${hash('sha256', script, 'base64')}'`;
  return html`<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Fleet · Trivet</title>
<style>${styleSheets.map((file) => ({ markup: read(file) }))}</style>
<main>
<div class="brand">${{ markup: read(`${dashboard}/icon.svg`) }}
<div><strong>${facts('Fleet', filter)}</strong><small>As of ${formatTime(status.time)}</small></div></div>
<div hidden data-time="${status.time}"><p class="notice warning">${icon('warning')}
<span>This page is over an hour old. Write it again: trivet fleet status --html</span></p></div>
${verdict(status)}
${status.warnings.map((text) => html`<p class="notice warning">${icon('warning')}<span>${text}</span></p>`)}
${sharedProblems(status)}
${status.versions.length > 0 ? versionShares(status) : ''}
${releases(status)}
<section aria-label="Sites">
<div class="heading"><h2>Sites (<output>${status.sites.length}</output>)</h2>
<input hidden type="search" aria-label="Search the sites" placeholder="Name, label, version, image, state"></div>
<div class="card rows">${status.sites.map(siteRow)}</div>
</section>
</main>
<script>${{ markup: script }}</script>
</html>
`.markup;
}

function verdict(status: FleetStatus): Html {
  const { sites, counts } = status;
  const troubled = sites.filter(needsAttention).length;
  const tone = tones[sites[0]?.state ?? 'missing'];
  const calm = sites.length === 0 ? 'No sites' : `All ${counts.closed > 0 ? 'open ' : ''}sites are healthy`;
  const title =
    troubled === 0 ? calm : `${count(troubled, 'site')} ${troubled === 1 ? 'needs' : 'need'} attention`;
  return html`<div class="verdict ${tone}">${icon(tone)}<div><h1>${title}</h1><p>${describeCounts(status)}</p></div></div>`;
}

function sharedProblems({ problems }: FleetStatus): Html {
  const rows = problems
    .filter(({ sites }) => sites.length > 1)
    .slice(0, maxLines)
    .map(
      ({ state, text, sites }) => html`<div class="row"><span class="grow"><strong>${text}</strong>
<small>${firstOf(sites)}</small></span><span class="badge ${tones[state]}">${count(sites.length, 'site')}</span></div>`,
    );
  return section('Shared problems', rows);
}

function releases(status: FleetStatus): Html {
  const rows = releaseLines(status, maxLines).map(
    ([term, text]) =>
      html`<div class="row"><span class="grow"><strong>${term}</strong><small>${text}</small></span></div>`,
  );
  return section('Releases', rows);
}

function section(title: string, rows: Html[]): Html {
  if (rows.length === 0) return html``;
  return html`<section aria-label="${title}"><h2>${title}</h2><div class="card rows">${rows}</div></section>`;
}

function versionShares({ versions, sites }: FleetStatus): Html {
  const meters = versions.map(
    (one) => html`<div class="meter"><span>${one.version}</span><b>${count(one.sites, 'site')}</b>
<div aria-hidden="true"><i style="width: ${Math.ceil((100 * one.sites) / sites.length)}%"></i></div></div>`,
  );
  return html`<section aria-label="Versions"><h2>Versions</h2><div class="card meters shares">${meters}</div></section>`;
}

function siteRow(site: SiteStatus): Html {
  const { name, state, labels, versions, reasons, ageSeconds } = site;
  const details = detailsOf(site).map(
    ([term, lines]) => html`<div><dt>${term}</dt><dd>${lines.map((line) => html`<p>${line}</p>`)}</dd></div>`,
  );
  return html`<details><summary class="row" data-images=" ${describeImages(imagesAt(site))}"><span class="grow">
<strong>${name}</strong> <small>${facts(versions.join(', '), ...formatLabels(labels))}</small>
<small>${reasons[0] ?? `Reported ${duration(ageSeconds ?? 0)} ago.`}</small></span>
<span class="badge ${tones[state]}">${state}</span>${icon('next')}</summary><dl class="more">${details}</dl></details>
`;
}

function icon(name: keyof typeof iconPaths): Html {
  return html`<svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d="${iconPaths[name]}"/></svg>`;
}

interface Html {
  readonly markup: string;
}

/** Escapes each value that is not markup already. */
function html(parts: TemplateStringsArray, ...values: readonly (string | number | Html | Html[])[]): Html {
  const format = (value: (typeof values)[number]): string => {
    if (Array.isArray(value)) return value.map(format).join('');
    if (typeof value === 'object') return value.markup;
    return printable(String(value)).replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
  };
  return { markup: String.raw({ raw: parts }, ...values.map(format)) };
}
