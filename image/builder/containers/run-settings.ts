/** Reads and changes how the containers of an image run. Pure. */
import type { RunSettings } from './write-image.ts';

/** The PATH of Debian, which containerd also uses for an image without one. */
export const searchPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

export interface SettingsChange {
  readonly command?: readonly string[] | undefined;
  readonly environment?: Readonly<Record<string, string>> | undefined;
  readonly user?: string | undefined;
  readonly workingDirectory?: string | undefined;
}

export function changeSettings(settings: RunSettings, change: SettingsChange): RunSettings {
  const { command, environment, user, workingDirectory } = change;
  // The arguments in `Cmd` belong to the old entrypoint.
  const { Cmd: _, ...withoutArguments } = settings;
  const variables = { ...environmentOf(settings), ...environment };
  return {
    ...(command === undefined ? settings : { ...withoutArguments, Entrypoint: command }),
    Env: Object.entries(variables).map(([name, value]) => `${name}=${value}`),
    ...(workingDirectory !== undefined && { WorkingDir: workingDirectory }),
    ...(user !== undefined && { User: user }),
  };
}

export function environmentOf({ Env }: RunSettings): Readonly<Record<string, string>> {
  return Object.fromEntries(
    (Env ?? []).map((line) => {
      const [name = '', ...value] = line.split('=');
      return [name, value.join('=')];
    }),
  );
}
