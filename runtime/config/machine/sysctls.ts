/**
 * The sysctls of a machine, from its recipe and its `machine.yaml`. They become files for systemd-sysctl. The
 * agent never applies them: it only reports those that are not in force. Pure.
 */
import * as z from 'zod';
import type { SettingsFile } from './network-files.ts';

/** The later file overrides the earlier one. */
const files = { image: '/usr/lib/sysctl.d/80-trivet.conf', machine: '/run/sysctl.d/90-trivet.conf' } as const;

export const sysctlsSchema = z
  .record(z.string(), z.union([z.string(), z.int()]))
  .superRefine((sysctls, context) => {
    for (const [name, value] of Object.entries(sysctls)) {
      const message = findFault(name, String(value));
      if (message !== null) context.addIssue({ code: 'custom', path: [name], message });
    }
  })
  .optional()
  .describe('Sysctls of the whole machine, such as `vm.swappiness: 10`.');

function findFault(name: string, value: string): string | null {
  if (!/^[a-z]+\.[\w-]+([./][\w-]+)*$/.test(name))
    return 'is not the name of a sysctl, such as vm.swappiness';
  if (!/^[\x21-\x7e][\x20-\x7e]{0,999}$/.test(value)) return 'must be a number, or one line of ASCII text';
  if (/^net\.ipv4\.(ip_forward|conf\.all\.forwarding)$/.test(name) && value !== '1')
    return 'must stay 1, because the machine is the router of its pods';
  return null;
}

export function sysctlFiles(
  sysctls: z.infer<typeof sysctlsSchema>,
  of: keyof typeof files,
): readonly SettingsFile[] {
  // With the hyphen, a refused value does not make the unit fail.
  const content = Object.entries(sysctls ?? {})
    .map(([name, value]) => `-${name} = ${value}\n`)
    .join('');
  return content === '' ? [] : [{ path: files[of], content }];
}

/**
 * Returns a sentence for each sysctl that is not in force.
 * @param read returns null for a file that is missing or unreadable
 */
export function sysctlWarnings(read: (file: string) => string | null): readonly string[] {
  const text = Object.values(files).map(read).join('\n');
  const wanted = new Map(
    [...text.matchAll(/^-(\S+) = (.*)$/gm)].map(([, name = '', value = '']) => [name, value]),
  );
  return [...wanted].flatMap(([name, value]) => {
    const found = read(`/proc/sys/${name.replace(/[./]/g, (sign) => (sign === '.' ? '/' : '.'))}`);
    if (found === null)
      return [
        `kernel.sysctls: the kernel has no readable sysctl ${name}: correct the name, or load its module.`,
      ];
    const words = found.trim().split(/\s+/);
    const isSame = value
      .trim()
      .split(/\s+/)
      .every((word, at) => word === words[at] || Number(word) === Number(words[at]));
    return isSame
      ? []
      : [
          `kernel.sysctls: ${name} is "${words.join(' ')}" instead of "${value}": the kernel has refused the value, or a pod has changed it.`,
        ];
  });
}
