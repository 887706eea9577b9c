/**
 * Finds what a package's installation script would do, and the build does not. It looks for the commands that
 * Debian's policy prescribes for these jobs, so a script with its own methods goes unnoticed. Pure.
 */

export interface ScriptContext {
  /** The absolute paths of the recipe's own files. */
  readonly files: readonly string[];
  /** Whether the build creates the accounts that packages declare in sysusers.d. */
  readonly createsAccounts: boolean;
}

const otherEffects: readonly (readonly [command: RegExp, effect: string])[] = [
  [/\bucf\s/, 'write its configuration'],
  [/\b(ssh-keygen|make-ssl-cert|dropbearkey|openssl req)\s/, 'generate keys'],
  [/\b(setcap\s|dpkg-statoverride\s.*--add)/, 'set the rights of files'],
  [/\b(pg_createcluster|configure_version|mysql_install_db|mariadb-install-db)\b/, 'create its database'],
  [/\b(locale-gen|fc-cache|ca-certificates-java\.jar)\b/, 'generate data files'],
  [/\/usr\/lib\/dkms\//, 'compile a kernel module'],
];

/** Returns phrases that follow "it would". */
export function findScriptEffects(
  script: string,
  { files, createsAccounts }: ScriptContext,
): readonly string[] {
  const commands = script.replace(/^\s*#.*$/gm, '').replaceAll('\\\n', ' ');
  const needsAccount = commands.includes('systemd-sysusers')
    ? !createsAccounts
    : /\b(adduser|useradd|addgroup|groupadd|sysuser-helper)\b/.test(commands);
  const links = [...commands.matchAll(/\bupdate-alternatives\s.*?--install\s+["']?([^\s"']+)/g)]
    .map(([, link = '']) => link)
    .filter((link) => !files.includes(link) && !link.includes('/man/'))
    .map((link) => (/^\/[\w./+-]+$/.test(link) ? `create the link ${link}` : 'create links'));
  return [
    ...(needsAccount && !files.includes('/etc/passwd') ? ['create an account'] : []),
    ...new Set(links),
    ...otherEffects.filter(([command]) => command.test(commands)).map(([, effect]) => effect),
  ];
}
