#!/bin/sh
# `npm run pack`: makes the npm package of the last commit, trivet-VERSION.tgz. It packs an archive from git,
# because only the archive names the commit. If `npm pack` packs the checkout itself, `trivet --version`
# prints a digest of the sources instead of the commit.
set -eu
cd "$(dirname "$0")/../.."
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
git archive --output="$directory/sources.tar" HEAD
mkdir "$directory/sources"
tar -xf "$directory/sources.tar" -C "$directory/sources"
sh image/dev/prepare.sh packages >&2

# The package has the generated schemas, because Debian's mirrors will drop their sources some day.
if [ "$(uname -s)" = Linux ]; then
	ln -s "$PWD/node_modules" "$directory/node_modules"
	node_modules/.bin/node "$directory/sources/image/builder/generate/main.ts" >&2
	node_modules/.bin/node "$directory/sources/image/launch/bundle-commands.ts" >&2
else
	echo "pack: This is not Linux, so the package lacks Kubernetes' schemas, and its commands start slowly." >&2
fi
node image/launch/bundle-dependencies.mjs . "$directory/sources"
npm pack "$directory/sources" --loglevel=error
