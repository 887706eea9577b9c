/** Leaves out the large parts of Intel's package for Wi-Fi that the image cannot load. Pure. */
import type { ImagePlan } from '../plan/plan.ts';

/** The driver takes the newest version that it knows. This is the limit of Linux 6.12. */
const stableLimit = 93;

export function withoutUnusedFirmware(
  files: readonly string[],
  plan: Pick<ImagePlan, 'featurePackages' | 'extraModules'>,
): readonly string[] {
  if (!plan.featurePackages.includes('firmware-iwlwifi')) return files;
  const hasBluetooth = plan.extraModules.some((name) => /^(btusb|btintel|hci[-_]uart)/.test(name));
  return withoutOldVersions(files).filter((file) => hasBluetooth || !file.includes('firmware/intel/ibt-'));
}

/** For each chip, keeps the newest version, and the newest one for the stable kernel. */
function withoutOldVersions(files: readonly string[]): readonly string[] {
  const all = files.flatMap((file) => {
    const [, chip, version] = /^(.*\/iwlwifi-.*)-(\d+)\.ucode$/.exec(file) ?? [];
    return chip === undefined
      ? []
      : { file, group: `${chip} ${Number(version) > stableLimit}`, version: Number(version) };
  });
  const old = all.filter((one) =>
    all.some(({ group, version }) => group === one.group && version > one.version),
  );
  return files.filter((file) => !old.some((one) => one.file === file));
}
