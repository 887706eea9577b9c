/** Writes the status page: one small document without scripts, which the browser reloads. Pure. */

import { createHash } from 'node:crypto';
import type { Summary } from '../../../machine/console/summary.ts';

/** A failed reload replaces the page, so a dead machine never goes on saying "Working". */
const reloadSeconds = 10;

const style = `
:root { color-scheme: light dark; font: 100%/1.4 system-ui, sans-serif; overflow-wrap: anywhere }
body { max-width: 36rem; margin: 0 auto; padding: 1rem }
header { padding: 1.25rem; border-radius: .75rem; color: #fff; background: #475569 }
.good { background: #15703a } .warning { background: #8f5400 } .critical { background: #b42318 }
h1 { margin: 0; font-size: 1.75rem; line-height: 1.2 } .good h1 { font-size: 2.5rem }
header p { margin: .75rem 0 0; font-size: 1.125rem }
dt { margin-top: 1rem; font-weight: 600 } dd { margin: 0 } dd::first-letter { text-transform: uppercase }
dd.address::first-letter { text-transform: none } dd a { display: inline-block; padding: .4rem 0 }
dl, footer { padding: 0 .25rem } footer { margin-top: 1.5rem; font-size: .875rem; opacity: .75 }`;

export const pageHeaders = {
  'content-security-policy': `default-src 'none'; style-src 'sha256-${createHash('sha256').update(style).digest('base64')}'; img-src data:; base-uri 'none'; form-action 'none'`,
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
};

export function renderPage(
  { tone, headline, advice, code, application, uplink, backup }: Summary,
  { site, machine, time }: Readonly<Record<'site' | 'machine' | 'time', string>>,
): string {
  const tag = (name: string, text: string | null) => (text ? `<${name}>${escaped(text)}</${name}>` : '');
  const row = (name: string, content: string) => content && `<dt>${name}</dt>${content}`;
  const addresses = (application?.addresses ?? []).map((one) => {
    const content = /^https?:\/\//.test(one) ? `<a href="${escaped(one)}">${escaped(one)}</a>` : escaped(one);
    return `<dd class="address">${content}</dd>`;
  });
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="refresh" content="${reloadSeconds}">
<link rel="icon" href="data:,">
${tag('title', `${headline} · ${site}`)}
<style>${style}</style>
<header class="${tone}">${tag('h1', headline)}${tag('p', advice)}${tag('p', code && `Code for your support: ${code}`)}</header>
<dl>
${row('Application', tag('dd', application?.state ?? null) + addresses.join(''))}
${row('Uplink', tag('dd', uplink))}
${row('Last backup', tag('dd', backup))}
</dl>
${tag('footer', `${[site, machine].filter(Boolean).join(', ')}. Checked at ${time}.`)}
</html>
`;
}

function escaped(text: string): string {
  return text.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}
