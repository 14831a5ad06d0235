#!/bin/sh
exec /usr/bin/lockstepd kafka-metadata-quorum.sh "$@"
