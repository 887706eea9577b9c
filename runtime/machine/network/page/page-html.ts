/** The HTML of the set-up page. It has no script, because the browsers for hotel networks run few. Pure. */

export const style = `
:root { color-scheme: light dark; font: 17px/1.4 system-ui, sans-serif; }
body { max-width: 26rem; margin: 0 auto; padding: 1rem; overflow-wrap: anywhere; }
h1 { font-size: 1.4rem; margin: 0 0 .75rem; }
fieldset { border: 0; margin: 0 0 .75rem; padding: 0; min-width: 0; }
legend { font-weight: 600; padding: 0; }
label { display: block; padding: .35rem 0; }
small { opacity: .75; }
input[type=radio] { width: 1.2rem; height: 1.2rem; margin: 0 .5rem 0 0; vertical-align: -.2rem; }
input[type=text], button { display: block; box-sizing: border-box; width: 100%; font: inherit; padding: .55rem; border-radius: .4rem; }
input[type=text] { border: 1px solid #888; }
button { margin-top: .75rem; border: 0; background: #1a5fb4; color: #fff; font-weight: 600; }
[role=alert] { border-left: .3rem solid #c01c28; background: #c01c2822; padding: .5rem .75rem; }
form:has([value=cable]:checked) #wifi, form:has([name=addressing]:checked:not([value=fixed])) #fixed { display: none; }
`;

export interface PageFacts {
  /** The machine's host name. */
  readonly name: string;
  /** Full sentences; null if all is well. */
  readonly alert: string | null;
}

export function loginPage(facts: PageFacts): string {
  const password = field('password', 'Password on the machine’s label', '', 'required autofocus');
  return page(facts, `<form method="post" action="/">${password}<button>Continue</button></form>`);
}

/** @param values the form's earlier or first values */
export function formPage(facts: PageFacts, values: URLSearchParams, hasRadio: boolean): string {
  const text = (name: string, label: string, more = '') => field(name, label, values.get(name) ?? '', more);
  const choice = (name: string, value: string, label: string) =>
    `<label><input type="radio" name="${name}" value="${value}"${values.get(name) === value ? ' checked' : ''}>${label}</label>`;
  const wifi = `<fieldset><legend>Connection</legend>
${choice('link', 'wifi', 'Wi-Fi')}${choice('link', 'cable', 'Cable')}
<div id="wifi">${text('ssid', 'Name of the Wi-Fi network')}${text('wifiPassword', 'Wi-Fi password')}</div>
</fieldset>`;
  return page(
    facts,
    `<form method="post" action="/">
<input type="hidden" name="token" value="${escapeHtml(values.get('token') ?? '')}">
${hasRadio ? wifi : ''}
<fieldset><legend>Address</legend>
${choice('addressing', 'same', 'As before')}${choice('addressing', 'automatic', 'Automatic (DHCP)')}${choice('addressing', 'fixed', 'Fixed')}
<div id="fixed">${text('address', 'Address of this machine')}${text('mask', 'Subnet mask')}${text('gateway', 'Address of the router')}${text('dns', 'Name servers <small>(optional)</small>')}</div>
</fieldset>
<button>Try this network</button>
<p><small>If it does not work, the machine returns to its old settings.</small></p>
</form>`,
  );
}

/** @param ssid of the set-up network; null if the machine has no radio */
export function tryingPage(facts: PageFacts, ssid: string | null): string {
  const back =
    ssid === null ? 'this page comes back' : `the Wi-Fi network <b>${escapeHtml(ssid)}</b> comes back`;
  return page(
    facts,
    `<p role="status"><b>The machine is trying the new network.</b> This takes up to two minutes. If you have unplugged the machine’s network cable, plug it in again now.</p>
<p>If it works, you are done. If not, ${back}. Open this page again to see why.</p>`,
  );
}

function page({ name, alert }: PageFacts, content: string): string {
  const title = `Network of ${escapeHtml(name)}`;
  return `<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title}</title><style>${style}</style>
<h1>${title}</h1>
${alert === null ? '' : `<p role="alert">${escapeHtml(alert)}</p>`}
${content}
</html>
`;
}

/** Passwords are visible, because a typing error costs two minutes. */
function field(name: string, label: string, value: string, more: string): string {
  return `<label>${label}<input type="text" name="${name}" value="${escapeHtml(value)}" autocomplete="off" autocapitalize="none" autocorrect="off" spellcheck="false" ${more}></label>`;
}

function escapeHtml(text: string): string {
  return text.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`);
}
