/**
 * A Compose project after interpolation and merging. It has the long forms and the field names of
 * `docker compose config --format json`, except that sizes are bytes, durations are seconds, and file modes
 * are numbers. Keys of the specification that are not typed here stay as they were written.
 */

/** A path of keys in the project, such as `['services', 'db', 'ports', 0]`. */
export type KeyPath = readonly (string | number)[];

export interface LoadedProject {
  readonly project: ComposeProject;
  /** The absolute path against which the first file's paths were resolved. */
  readonly directory: string;
  /** Names the origin of a key, or of its nearest parent: `compose.yaml, line 7: services.db.ports[0]`. */
  readonly placeOf: (path: KeyPath) => string;
  /** Whether a variable has added something to the text at this key. It may then have a password. */
  readonly isFromVariable: (path: KeyPath) => boolean;
  /** The variables whose values came from the shell. */
  readonly shellVariables: readonly string[];
  readonly envFiles: readonly EnvFile[];
}

export interface EnvFile {
  /** An absolute path. */
  readonly file: string;
  /** The service that names it in `env_file`. Absent for the project's own files, such as `.env`. */
  readonly service?: string;
}

type Extensible<Known> = Known & { readonly [other: string]: unknown };
type Texts = Readonly<Record<string, string>>;

export type ComposeProject = Extensible<{
  readonly name: string;
  /** Only the services of the active profiles. */
  readonly services: Readonly<Record<string, ComposeService>>;
  /** Only the networks that these services use. The same holds for volumes, secrets and configs. */
  readonly networks: Readonly<Record<string, ComposeResource>>;
  readonly volumes: Readonly<Record<string, ComposeResource>>;
  readonly secrets: Readonly<Record<string, ComposeFile>>;
  readonly configs: Readonly<Record<string, ComposeFile>>;
}>;

export type ComposeResource = Extensible<{
  readonly name: string;
  readonly external?: boolean;
  readonly labels?: Texts;
  readonly internal?: boolean;
  readonly driver?: string;
  readonly driver_opts?: Texts;
}>;

/** A secret or config. If it has `environment`, `content` is that variable's value. */
export type ComposeFile = Extensible<{
  readonly name: string;
  readonly external?: boolean;
  /** An absolute path. */
  readonly file?: string;
  readonly environment?: string;
  readonly content?: string;
}>;

export type ComposeService = Extensible<{
  readonly image?: string;
  readonly build?: ComposeBuild;
  readonly command?: readonly string[];
  readonly entrypoint?: readonly string[];
  /** Includes the variables of `env_file`. Null: the variable is named, but has no value. */
  readonly environment?: Readonly<Record<string, string | null>>;
  readonly labels?: Texts;
  readonly annotations?: Texts;
  readonly container_name?: string;
  readonly hostname?: string;
  readonly domainname?: string;
  readonly working_dir?: string;
  readonly user?: string;
  readonly group_add?: readonly string[];
  readonly restart?: string;
  readonly scale?: number;
  /** One item for each port of a range. */
  readonly ports?: readonly ComposePort[];
  readonly expose?: readonly string[];
  readonly networks?: Readonly<Record<string, Extensible<{ readonly aliases?: readonly string[] }> | null>>;
  readonly network_mode?: string;
  readonly links?: readonly string[];
  /** Items are `HOST=ADDRESS`. */
  readonly extra_hosts?: readonly string[];
  readonly dns?: readonly string[];
  readonly dns_search?: readonly string[];
  readonly dns_opt?: readonly string[];
  readonly volumes?: readonly ComposeMount[];
  readonly volumes_from?: readonly string[];
  readonly tmpfs?: readonly string[];
  readonly secrets?: readonly ComposeFileUse[];
  readonly configs?: readonly ComposeFileUse[];
  readonly devices?: readonly Extensible<{
    readonly source: string;
    readonly target: string;
    readonly permissions?: string;
  }>[];
  /** Includes implied dependencies. A dependency that is not `required` may name an inactive service. */
  readonly depends_on?: Readonly<
    Record<string, Extensible<{ readonly condition: string; readonly required: boolean }>>
  >;
  readonly healthcheck?: ComposeHealthcheck;
  readonly deploy?: Extensible<{
    readonly mode?: string;
    readonly replicas?: number;
    readonly restart_policy?: Extensible<{ readonly condition?: string }>;
    readonly resources?: Partial<Record<'limits' | 'reservations', ComposeAmounts>>;
  }>;
  readonly mem_limit?: number;
  readonly mem_reservation?: number;
  readonly cpus?: number;
  readonly shm_size?: number;
  readonly stop_grace_period?: number;
  readonly stop_signal?: string;
  readonly privileged?: boolean;
  readonly read_only?: boolean;
  readonly init?: boolean;
  readonly tty?: boolean;
  readonly stdin_open?: boolean;
  readonly cap_add?: readonly string[];
  readonly cap_drop?: readonly string[];
  readonly security_opt?: readonly string[];
  readonly sysctls?: Texts;
  /** A value is one limit, or a map with `soft` and `hard`. */
  readonly ulimits?: Readonly<Record<string, unknown>>;
  readonly pid?: string;
  readonly ipc?: string;
  readonly uts?: string;
  readonly cgroup?: string;
  readonly platform?: string;
  readonly profiles?: readonly string[];
}>;

export type ComposeAmounts = Extensible<{ readonly cpus?: number; readonly memory?: number }>;

export type ComposeBuild = Extensible<{
  /** An absolute path, or a URL. */
  readonly context: string;
  readonly dockerfile?: string;
  readonly dockerfile_inline?: string;
  readonly args?: Readonly<Record<string, string | null>>;
  readonly target?: string;
  readonly secrets?: readonly ComposeFileUse[];
  /** Each is an absolute path, a URL, or `service:NAME`. */
  readonly additional_contexts?: Texts;
}>;

export type ComposePort = Extensible<{
  readonly target: number;
  readonly published?: string;
  readonly host_ip?: string;
  readonly protocol: string;
}>;

export type ComposeMount = Extensible<{
  readonly type: string;
  /** For a bind mount, an absolute path. An anonymous volume has none. */
  readonly source?: string;
  /** Whether a bind mount's source was written as a relative path. Compose's own model lacks this field. */
  readonly isRelative?: boolean;
  readonly target: string;
  readonly read_only?: boolean;
  readonly bind?: Extensible<{ readonly propagation?: string }>;
  readonly volume?: Extensible<{ readonly nocopy?: boolean; readonly subpath?: string }>;
  /** Whether it stands for a `VOLUME` of the image. The loader never sets this. */
  readonly isOfImage?: boolean;
  readonly tmpfs?: Extensible<{ readonly size?: number; readonly mode?: number }>;
}>;

export type ComposeFileUse = Extensible<{
  readonly source: string;
  readonly target?: string;
  readonly uid?: string;
  readonly gid?: string;
  readonly mode?: number;
}>;

export type ComposeHealthcheck = Extensible<{
  /** Begins with `CMD`, `CMD-SHELL` or `NONE`. */
  readonly test?: readonly string[];
  readonly disable?: boolean;
  readonly interval?: number;
  readonly timeout?: number;
  readonly start_period?: number;
  readonly start_interval?: number;
  readonly retries?: number;
}>;
