/**
 * The guest agents that a recipe can choose, and their Debian packages. `root/guests/` has their files. Pure.
 */

export const guestAgentNames = ['qemu', 'hyper-v', 'vmware'] as const;
export type GuestAgent = (typeof guestAgentNames)[number];

const glib = ['libglib2.0-0t64', 'libatomic1'];
/** The agent's own package, and the libraries that the base packages lack. */
const packagesOf: Readonly<Record<GuestAgent, readonly [string, ...string[]]>> = {
  qemu: ['qemu-guest-agent', ...glib, 'libnuma1', 'liburing2'],
  'hyper-v': ['hyperv-daemons'],
  vmware: ['open-vm-tools', ...glib, 'libffi8'],
};

/** A recipe that names an agent's package gets Debian's whole agent instead, because only one can run. */
export function chooseGuestAgents(recipe: {
  readonly target: string;
  readonly packages: readonly string[];
  readonly guestAgents?: readonly GuestAgent[] | undefined;
}): readonly GuestAgent[] {
  const wanted: readonly GuestAgent[] =
    recipe.guestAgents ?? (recipe.target === 'cloud' ? guestAgentNames : []);
  return guestAgentNames.filter(
    (name) => wanted.includes(name) && !recipe.packages.includes(packagesOf[name][0]),
  );
}

/** These packages are taken without their dependencies. */
export function guestPackages(agents: readonly GuestAgent[]): readonly string[] {
  return [...new Set(agents.flatMap((name) => [...packagesOf[name], 'linuxptp']))];
}
