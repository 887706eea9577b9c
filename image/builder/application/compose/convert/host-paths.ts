/** Knows the absolute paths that mean a part of the machine, and not a place for data. Pure. */

export type HostPath =
  { readonly kind: 'machine' } | { readonly kind: 'refused' | 'leftOut'; readonly text: string };

const ofMachine =
  /^\/($|(dev|sys|proc|run\/udev|(usr\/)?lib\/(modules|firmware)|etc\/(machine-id|os-release|hostname))(\/|$))/;

const others: readonly (readonly [RegExp, HostPath])[] = [
  [
    /(docker|podman|balena(-engine)?|containerd)\.sock$|^\/var\/lib\/docker(\/|$)|^(\/var)?\/run$/,
    {
      kind: 'refused',
      text: 'the machines have no Docker engine whose socket or files a container could use. Remove the mount, or the service.',
    },
  ],
  [
    /^\/(etc\/(localtime|timezone)$|usr\/share\/zoneinfo)/,
    {
      kind: 'leftOut',
      text: 'is left out. Containers get their time zone from node.timeZone in the recipe.',
    },
  ],
  [
    /^(\/var)?\/run\/dbus(\/|$)/,
    { kind: 'leftOut', text: 'is left out. Containers cannot reach the machine’s D-Bus.' },
  ],
];

/** A folder below /var/log is the service's own. */
export function hostPathOf(absolute: string): HostPath | undefined {
  if (ofMachine.test(absolute) || /^\/var\/log(\/(pods|journal))?$/.test(absolute))
    return { kind: 'machine' };
  return others.find(([pattern]) => pattern.test(absolute))?.[1];
}
