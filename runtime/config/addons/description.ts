/**
 * Describes an addon and its settings. The schema, `--set`, help, completion and reference are made from
 * this. It is plain data, so that the help needs no library.
 */
export type SettingValue = string | number | boolean | readonly string[];

export interface AddonSetting {
  /** The default also gives the type: text, a whole number, true or false, or a list of texts. */
  readonly default: SettingValue;
  /** Full sentences. */
  readonly meaning: string;
  /** The allowed texts. */
  readonly choices?: readonly string[];
  /** The smallest and the largest allowed number. */
  readonly range?: readonly [min: number, max: number];
  /**
   * Returns what is wrong with a value of the right type, as a clause such as "must be …"; otherwise null.
   */
  validate?(value: SettingValue): string | null;
  /** Returns the form in which a value of the right type is validated and stored. */
  normalise?(value: SettingValue): SettingValue;
}

export interface AddonDescription {
  /** One line without a full stop. It begins with a verb. */
  readonly summary: string;
  readonly settings: Readonly<Record<string, AddonSetting>>;
  /** The data that `disable --delete-data` deletes, as a noun phrase. Default: none. */
  readonly data?: string;
  /** A whole command line. */
  readonly example: string;
}

export type SettingsOf<Addon extends AddonDescription> = { readonly enabled: boolean } & {
  readonly [Name in keyof Addon['settings']]: Widened<Addon['settings'][Name]['default']>;
};

type Widened<Value> = Value extends boolean
  ? boolean
  : Value extends readonly unknown[]
    ? readonly string[]
    : Value;
