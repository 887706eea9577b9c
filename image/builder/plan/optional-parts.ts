/** The parts that a feature of a recipe adds to the image. Pure. */
import type { SettingsFile } from '../../../runtime/config/machine/network-files.ts';

/** A symbolic link that the plan adds to the root file system. */
export interface PlannedLink {
  /** Absolute path on the device. */
  readonly path: string;
  readonly target: string;
}

export interface OptionalParts {
  readonly components?: readonly string[];
  readonly packages?: readonly string[];
  /** Files of the base packages that other images leave out, relative to the root. */
  readonly baseFiles?: readonly string[];
  readonly modules?: readonly string[];
  readonly settings?: readonly SettingsFile[];
  readonly links?: readonly PlannedLink[];
}

export function joinParts(all: readonly OptionalParts[]): Required<OptionalParts> {
  return {
    components: all.flatMap((parts) => parts.components ?? []),
    packages: all.flatMap((parts) => parts.packages ?? []),
    baseFiles: all.flatMap((parts) => parts.baseFiles ?? []),
    modules: all.flatMap((parts) => parts.modules ?? []),
    settings: all.flatMap((parts) => parts.settings ?? []),
    links: all.flatMap((parts) => parts.links ?? []),
  };
}

/** Makes the unit `by` start `unit`. */
export function wantedBy(by: string, unit: string): PlannedLink {
  return { path: `/usr/lib/systemd/system/${by}.wants/${unit}`, target: `../${unit.replace(/@.*\./, '@.')}` };
}
