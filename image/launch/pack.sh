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
npm pack "$directory/sources" --loglevel=error
