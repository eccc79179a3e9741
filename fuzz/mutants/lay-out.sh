#!/usr/bin/env bash
# lay-out.sh FOLDER: puts the checkers and their tests there, as a crate of their own.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
project=$here/../..
mkdir -p "$1"/src/{ring,sql} "$1/tests/core" "$1/static"
cp "$here/manifest.toml" "$1/Cargo.toml"
cp "$project"/{Cargo.lock,build.rs} "$1/"
cp -r "$project/static/texts" "$1/static/"
cp "$project/src/texts.rs" "$1/src/"
cp "$here/lib.rs" "$1/src/"
cp "$here"/{few,search}.rs "$1/tests/core/"
cp -r "$project"/src/{check,engine,workload} "$1/src/"
cp "$project"/src/ring/{counter,row,siblings}.rs "$1/src/ring/"
cp "$project"/src/sql/binlog.rs "$1/src/sql/"
cp "$project"/tests/core/{checkers,import,linearizability,real_object}.rs "$1/tests/core/"
