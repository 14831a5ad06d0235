#!/bin/sh
exec /usr/bin/lockstepd kafka-get-offsets.sh "$@"
