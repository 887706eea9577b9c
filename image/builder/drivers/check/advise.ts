/** Turns the verdicts about a list of devices into a report, with the lines that the recipe lacks. Pure. */
import type { Verdict } from './check-device.ts';

/** A device that only another kernel knows has that kernel's verdict, and its fields below `kernel:`. */
export type Finding = Verdict & { readonly kernelFields?: readonly string[] };

/** A machine works without its graphics or sound. */
export function isFault({ purpose, state, kernelFields }: Finding): boolean {
  return purpose !== 'other' && (state !== 'ok' || kernelFields !== undefined);
}

/** Returns the YAML that adds what is missing. */
export function recipeLines(findings: readonly Finding[]): readonly string[] {
  const all = (of: (one: Finding) => readonly string[]): string =>
    [...new Set(findings.flatMap(of))].join(', ');
  const [modules, packages] = [all((one) => one.missingModules), all((one) => one.missingFirmware)];
  const kernel = [all((one) => one.kernelFields ?? []), modules && `modules: [${modules}]`].filter(Boolean);
  return [
    ...(kernel.length > 0 ? [`kernel: { ${kernel.join(', ')} }`] : []),
    ...(packages ? [`packages: [${packages}]`, 'debian: { components: [non-free-firmware] }'] : []),
  ];
}

export function describeFindings(findings: readonly Finding[]): string {
  const unknown = findings.filter(({ purpose, state }) => purpose === 'other' && state === 'unknown');
  const lines = findings.filter((one) => !unknown.includes(one)).flatMap(describeFinding);
  if (unknown.length > 0)
    lines.push(`Other devices without a module, such as bridges and hubs: ${unknown.length}`);
  const onUsb = unknown.map(({ device }) => device).filter((id) => /^USB (?!1d6b)/.test(id));
  if (onUsb.length > 0)
    lines.push(
      `Not checked: ${onUsb.join(', ')}. A driver for their class may serve them, but lsusb does not show it: use a list of modaliases.`,
    );
  if (findings.some(({ device }) => /10ec(:|d0000)812[56]/i.test(device)))
    lines.push(
      'The newest revisions of RTL8125 and RTL8126 have the IDs of older ones, but may need: kernel: { backports: true }',
    );
  if (!findings.some(({ purpose }) => purpose === 'watchdog'))
    lines.push(
      'The list shows no watchdog. Unless the firmware offers one, a frozen machine does not restart.',
    );
  const needed = recipeLines(findings.filter(isFault));
  if (needed.length > 0) lines.push('', 'Add to the recipe:', ...needed.map((line) => `  ${line}`));
  return lines.map((line) => `${line}\n`).join('');
}

function describeFinding(finding: Finding): readonly string[] {
  const { device, purpose, state, drivers, otherFirmware } = finding;
  const mark = isFault(finding) ? 'MISSING' : state === 'ok' ? 'ok' : 'optional';
  const names =
    state === 'unknown' ? 'no kernel for this target has a driver' : drivers.join(', ') || 'built in';
  const details = [
    ...recipeLines([finding]),
    ...(otherFirmware === null ? [] : [`may need the package with /${otherFirmware}`]),
  ];
  return [
    `${mark.padEnd(10)}${purpose.padEnd(11)}${device}  ${names}`,
    ...details.map((line) => `${' '.repeat(23)}${line}`),
  ];
}
