#!/bin/sh
exec /usr/bin/lockstepd kafka-dump-log.sh "$@"
