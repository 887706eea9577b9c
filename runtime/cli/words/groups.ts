/** The tasks by which the help and the reference group commands. */

const titles = {
  local: 'A cluster on this computer',
  images: 'Build and write system images',
  services: 'Work with the services of the application',
  diagnosis: 'See what is wrong',
  applications: 'Run applications',
  data: 'Keep and restore data',
  updates: 'Configure and update',
  members: 'Add, restart and remove machines',
  access: 'Access and keys',
  fleets: 'Many devices and sites',
  program: 'This program',
} as const;

export type Group = keyof typeof titles;

/** Returns each title with its commands. Internal commands and empty groups are left out. */
export function byGroup<Grouped extends { readonly group: Group; readonly isInternal?: boolean }>(
  commands: readonly Grouped[],
): (readonly [title: string, commands: Grouped[]])[] {
  return Object.entries(titles)
    .map(
      ([group, title]) => [title, commands.filter((one) => one.group === group && !one.isInternal)] as const,
    )
    .filter(([, members]) => members.length > 0);
}
