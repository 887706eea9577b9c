/** Wraps a package as a deb and an rpm, with Debian's tools. Both deliver it, and run `trivet install`. */
import { copyFile } from 'node:fs/promises';
import path from 'node:path';
import { installPaths } from '../../../runtime/machine/install/paths.ts';
import type { BuildContext } from '../context.ts';
import { placeCopy, placeDirectory, placeText } from '../root/place.ts';
import { runTool } from '../tools/tools.ts';

export interface WrapperOptions extends BuildContext {
  readonly packageFile: string;
}

/** Only root may read it, because a recipe can have secrets. */
const home = '/usr/lib/trivet-package';
const program = `${home}/trivet`;
const summary = 'Highly available Kubernetes node that updates itself';

const launcher = `#!/bin/sh
# Updates replace the installed version, but not the package.
[ "$1" != install ] && [ -x ${installPaths.program} ] && exec ${installPaths.program} "$@"
[ -x ${program} ] || { echo "Only root can install Trivet: repeat the command with sudo." >&2; exit 1; }
exec ${program} "$@"
`;

const beforeRemoval = `[ ! -e ${installPaths.record} ] || /usr/sbin/trivet uninstall --keep-data --yes\n`;

function afterUnpacking({ parsed }: WrapperOptions): string {
  // If the recipe names a cluster, the installation needs no options.
  const hasCluster = parsed.recipe.cluster !== undefined;
  const isConfigured = hasCluster
    ? ''
    : ` && { [ -e ${installPaths.config} ] || [ -e ${installPaths.keptConfig} ]; }`;
  const options = hasCluster ? '' : ' --cluster NAME --secret -';
  return `if [ -d /run/systemd/system ]${isConfigured}; then
  ${program} install --yes --timeout 0
else
  echo "To make this machine a node, run: sudo trivet install${options}"
fi
`;
}

export async function writeDeb(options: WrapperOptions, output: string): Promise<void> {
  const tree = await placeFiles(options, 'deb');
  const control = [
    `Package: ${nameOf(options)}`,
    `Version: ${packageVersionOf(options.plan.version, 'deb')}`,
    `Architecture: ${options.architecture.debian}`,
    'Maintainer: Trivet',
    'Section: admin',
    'Depends: systemd',
    'Provides: trivet-node',
    'Conflicts: trivet-node',
    `Description: ${summary}`,
  ];
  await placeText(tree, 'DEBIAN/control', `${control.join('\n')}\n`);
  const script = (action: string, text: string) =>
    `#!/bin/sh\nset -e\n[ "$1" = ${action} ] || exit 0\n${text}`;
  await placeText(tree, 'DEBIAN/postinst', script('configure', afterUnpacking(options)), 0o755);
  await placeText(tree, 'DEBIAN/prerm', script('remove', beforeRemoval), 0o755);
  const compression = options.isQuick ? ['-Znone'] : ['-Zgzip', '-z6'];
  await runTool(options.tools, 'dpkg-deb', ['--root-owner-group', ...compression, '--build', tree, output]);
}

export async function writeRpm(options: WrapperOptions, output: string): Promise<void> {
  const top = path.join(options.workDirectory, 'rpm');
  const tree = await placeFiles(options, 'rpm/files');
  const spec = `Name: ${nameOf(options)}
Version: ${packageVersionOf(options.plan.version, 'rpm')}
Release: 1
Summary: ${summary}
License: Apache-2.0
AutoReqProv: no
Requires: systemd
Provides: trivet-node
Conflicts: trivet-node

%description
${summary}.

%install
cp -al "%{_topdir}/${path.basename(tree)}/usr" "%{buildroot}/"

%post
${afterUnpacking(options)}
%preun
[ "$1" = 0 ] || exit 0
${beforeRemoval}
%files
%attr(0700, root, root) ${home}
/usr/sbin/trivet
`;
  await placeText(top, 'trivet.spec', spec);
  const macros = {
    _topdir: top,
    _tmppath: top,
    _dbpath: path.join(top, 'database'),
    _buildhost: 'trivet',
    _build_id_links: 'none',
    _build_name_fmt: 'trivet.rpm',
    _binary_payload: options.isQuick ? 'w.ufdio' : 'w6.gzdio',
    __os_install_post: '%{nil}',
    __check_files: '%{nil}',
    debug_package: '%{nil}',
    use_source_date_epoch_as_buildtime: '1',
    build_mtime_policy: 'clamp_to_source_date_epoch',
    source_date_epoch_from_changelog: '0',
  };
  await runTool(options.tools, 'rpmbuild', [
    '-bb',
    '--nodeps',
    `--target=${options.architecture.name === 'arm64' ? 'aarch64' : 'x86_64'}`,
    ...Object.entries(macros).map(([name, value]) => `--define=${name} ${value}`),
    path.join(top, 'trivet.spec'),
  ]);
  await copyFile(path.join(top, 'RPMS/trivet.rpm'), output);
}

async function placeFiles({ packageFile, workDirectory }: WrapperOptions, name: string): Promise<string> {
  const tree = path.join(workDirectory, name);
  await placeDirectory(tree, home, 0o700);
  await placeCopy(tree, program, packageFile);
  await placeText(tree, '/usr/sbin/trivet', launcher, 0o755);
  return tree;
}

function nameOf({ parsed }: WrapperOptions): string {
  return `trivet-${parsed.recipe.name.replaceAll('_', '-')}`;
}

/**
 * Spells a version so that dpkg and rpm keep Trivet's order: 1.0, 1.0-rc1, 1.0-2, 1.0.a, 1.0.1. Both give the
 * hyphen another meaning. dpkg needs a digit first, and sorts letters after digits except after a tilde.
 */
export function packageVersionOf(version: string, format: 'deb' | 'rpm'): string {
  const spelled =
    format === 'rpm'
      ? version.replaceAll('-', '^')
      : version.replace(/[.-](?=[a-z])/gi, '$&~').replaceAll('-', '+');
  return spelled.replace(/^(?=\D)/, '0~');
}
